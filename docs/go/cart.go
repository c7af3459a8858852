// A cart and a stock over HTTP, with the standard library only.
//
//	trivet dev go run docs/go/cart.go
package main

import (
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"
)

const attempts = 5

var client = http.Client{Timeout: 15 * time.Second}

type reply struct {
	status int
	header http.Header
	body   []byte
}

func sendOnce(method, path, body string, headers map[string]string) (reply, error) {
	request, err := http.NewRequest(method, os.Getenv("TRIVET_URL")+path, strings.NewReader(body))
	if err != nil {
		return reply{}, err
	}
	request.Header.Set("Content-Type", "application/json")
	for name, value := range headers {
		request.Header.Set(name, value)
	}
	response, err := client.Do(request)
	if err != nil {
		return reply{}, err
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	return reply{response.StatusCode, response.Header, content}, err
}

// send repeats a request while its failure can pass. That is safe for a read, and for a write with an Idempotency-Key.
func send(method, path, body string, headers map[string]string) reply {
	for attempt := 1; ; attempt++ {
		answer, err := sendOnce(method, path, body, headers)
		if err == nil && answer.status != 429 && answer.status < 502 {
			return answer
		}
		if attempt == attempts {
			log.Fatalf("%s %s: %v %s", method, path, err, answer.body)
		}
		seconds, err := strconv.Atoi(answer.header.Get("Retry-After"))
		if err != nil {
			seconds = 1
		}
		time.Sleep(time.Duration(seconds) * time.Second)
	}
}

func newKey() string {
	random := make([]byte, 16)
	if _, err := rand.Read(random); err != nil {
		log.Fatal(err)
	}
	return hex.EncodeToString(random)
}

func row(key string) string {
	return "/v1/tables/shop/rows/" + url.PathEscape(key)
}

func put(key, value string) {
	if answer := send("PUT", row(key), value, map[string]string{"Idempotency-Key": newKey()}); answer.status != 204 {
		log.Fatalf("%s", answer.body)
	}
}

func decode(answer reply, into any) {
	if answer.status != 200 || json.Unmarshal(answer.body, into) != nil {
		log.Fatalf("%d %s", answer.status, answer.body)
	}
}

func main() {
	// 409 means that the table exists.
	created := send("POST", "/trivet.v1.Table/Create", `{"name": "shop", "partitioning": "HASH"}`, nil)
	if created.status != 200 && created.status != 409 {
		log.Fatalf("%s", created.body)
	}

	put("cart/42", `{"items": 3}`)
	var cart struct{ Items int }
	read := send("GET", row("cart/42"), "", nil)
	decode(read, &cart)
	fmt.Println("cart:", cart.Items, "items")

	// Another writer changes the cart, so an update of the version that was read fails.
	put("cart/42", `{"items": 4}`)
	ifUnchanged := map[string]string{"If-Match": read.header.Get("ETag"), "Idempotency-Key": newKey()}
	fmt.Println("stale update:", send("PUT", row("cart/42"), `{"items": 0}`, ifUnchanged).status)

	put("stock/p-7", "5")
	purchase := map[string]string{"Idempotency-Key": newKey()}
	for _, label := range []string{"stock:", "stock after a repeat:"} {
		var stock struct{ Value string }
		decode(send("POST", row("stock/p-7")+"/increment", `{"by": -1, "at_least": 0}`, purchase), &stock)
		fmt.Println(label, stock.Value)
	}
}
