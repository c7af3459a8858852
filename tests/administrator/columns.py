"""The types of the shop's columns, and values for them."""

import json
from collections.abc import Callable
from dataclasses import dataclass
from random import Random

# Every value of the excluded column begins with this text.
SECRET = "secret-card"
WORDS = ("tea", "Kaffee für zwei", "日本のカメラ", "it's", 'a "b"', "🎁", "", " padded ", "a/b", "null")


@dataclass(frozen=True)
class Type:
    """A type as MySQL and as PostgreSQL declare it. An empty text means that the engine lacks it."""

    mysql: str
    postgres: str
    # Gives a text that the server converts, or bytes, or a number.
    draw: Callable[[Random], str | bytes | int]
    # The type to which a migration can change it.
    successor: "Type | None" = None
    # For MySQL: the function that converts the drawn text.
    function: str = ""


def choice(*values: str) -> Callable[[Random], str]:
    """Draws one of these values."""
    return lambda random: random.choice(values)


def draw_time(random: Random) -> str:
    """A time with or without a fraction."""
    fraction = random.choice(("", ".1", ".12", ".123"))
    return f"{random.randint(1999, 2036)}-{random.randint(1, 12):02}-28 {random.randint(0, 23):02}:30:59{fraction}"


def draw_price(random: Random) -> str:
    """An amount with cents."""
    return f"{random.randint(-50, 900)}.{random.randint(0, 99):02}"


def draw_large(random: Random) -> str:
    """Often a text that PostgreSQL stores outside its row, and omits from the log while it stays the same."""
    return random.randbytes(random.choice((4, 3_000, 20_000))).hex()


def draw_json(random: Random) -> str:
    """A nested document."""
    return json.dumps(
        {"size": random.randint(1, 50), "tags": [random.choice(("new", "ü")), None, True]}, ensure_ascii=False
    )


TEXT = Type("TEXT", "text", choice(*WORDS))
WORD = Type("VARCHAR(40)", "varchar(40)", choice(*WORDS), TEXT)
BIG = Type("BIGINT", "bigint", lambda random: random.randint(-(2**62), 2**62), WORD)
INTEGER = Type("INT", "int", lambda random: random.randint(-5, 500), BIG)
PRICE = Type("DECIMAL(10,2)", "numeric(10,2)", draw_price, Type("DECIMAL(14,4)", "numeric(14,4)", draw_price))
INSTANT = Type("TIMESTAMP(3) NULL", "timestamptz", draw_time)
LOCAL_TIME = Type("DATETIME(3)", "timestamp(3)", draw_time, Type("DATETIME", "timestamp(0)", draw_time))
LARGE = Type("MEDIUMTEXT", "text", draw_large)
JSON = Type("JSON", "jsonb", draw_json)
UUID_BYTES = Type("BINARY(16)", "bytea", lambda random: random.randbytes(16))
CARD = Type("VARCHAR(40)", "text", lambda random: f"{SECRET}-{random.randrange(10_000)}")
STATES = choice("new", "paid", "sent")
STATUS = Type(
    "ENUM('new','paid','sent')", "shop.status", STATES, Type("ENUM('lost','sent','paid','new')", "text", STATES)
)

# The types of the columns that migrations add.
ADDED = (
    WORD,
    INTEGER,
    PRICE,
    INSTANT,
    LOCAL_TIME,
    LARGE,
    JSON,
    Type("BLOB", "bytea", lambda random: random.randbytes(random.choice((1, 5_000)))),
    Type("DOUBLE", "float8", choice("0.1", "-2.5e-9", "1e21", "124.93809999999999")),
    Type("DOUBLE(10,2)", "", choice("4.56", "1.14", "0.07")),
    Type("BIT(12)", "", lambda random: random.randrange(4_096)),
    Type("YEAR", "", lambda random: random.randint(1901, 2155)),
    Type("SET('gift','express')", "", choice("", "gift", "gift,express")),
    Type("VARCHAR(20) CHARSET big5", "", choice("日本のカメラ", "tea")),
    Type("VARCHAR(20) CHARSET cp850", "", choice("für", "tea")),
    Type("TIME(2)", "interval", choice("-838:59:59", "12:00:00.5")),
    Type("POINT", "", choice("POINT(1 2)", "POINT(-3.5 0)"), function="ST_GeomFromText"),
    Type("", "point", choice("(1,2)", "(-3.5,0)")),
    Type("", "tsvector", choice("green tea", "a:1 camera:2")),
    Type("", "int4range", choice("[1,5)", "empty")),
    Type("", "int[]", choice("{}", "{{1,NULL},{3,4}}")),
    Type("", "boolean", choice("true", "false")),
    Type("", "inet", choice("192.0.2.1", "2001:db8::/32")),
)
