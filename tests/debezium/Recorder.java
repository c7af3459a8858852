import io.debezium.engine.ChangeEvent;
import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.format.Json;
import java.io.FileReader;
import java.util.Properties;

/** Runs one connector for each file of settings, without a broker, and prints the topic, key and value of each record. */
public class Recorder {
    public static void main(String[] files) throws Exception {
        for (String file : files) {
            Properties settings = new Properties();
            settings.load(new FileReader(file));
            new Thread(DebeziumEngine.create(Json.class).using(settings).notifying(Recorder::print).using(Recorder::end).build()).start();
        }
        System.in.read();
        Runtime.getRuntime().halt(0);
    }

    static void print(ChangeEvent<String, String> event) {
        System.out.println(event.destination() + "\t" + orDash(event.key()) + "\t" + orDash(event.value()));
    }

    static String orDash(String text) {
        return text == null ? "-" : text;
    }

    static void end(boolean hasSucceeded, String message, Throwable error) {
        System.err.println(message);
        if (error != null) {
            error.printStackTrace();
        }
        Runtime.getRuntime().halt(1);
    }
}
