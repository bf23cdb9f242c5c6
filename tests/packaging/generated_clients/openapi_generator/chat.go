// Uses a node through OpenAPI Generator's Go client. Argument: its URL.
package main

import (
	"context"
	"encoding/json"
	"io"
	"log"
	"net/http"
	"os"

	client "./client"
)

func must[T any](value T, _ *http.Response, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return value
}

func same(got, expected any) {
	if got != expected {
		log.Panicf("%v is not %v", got, expected)
	}
}

func main() {
	const room, password = "grüße", "correct horse battery"
	configuration := client.NewConfiguration()
	configuration.Servers[0].URL = os.Args[1]
	api, guest := client.NewAPIClient(configuration).DefaultAPI, context.Background()
	account := client.NewAccountInput("ada", password)
	account.SetRole("admin")
	must(api.Register(guest).AccountInput(*account).Execute())
	login := must(api.Login(guest).Credentials(*client.NewCredentials("ada", password)).Execute())
	ada := context.WithValue(guest, client.ContextAccessToken, login.Token)

	same(os.WriteFile("a.txt", []byte("plain"), 0o600), nil)
	source, _ := os.Open("a.txt")
	post := client.NewMessageInput("hello")
	post.SetFiles([]string{must(api.UploadFile(ada).Name("a.txt").Body(source).Execute()).File.Hash})
	posted := must(api.PostMessage(ada, room).MessageInput(*post).Execute())
	message := must(api.GetMessages(ada, room).Execute())[0]
	same(message.ID, posted.ID)
	same(message.User+": "+message.Message, "ada: hello")
	download := must(api.GetFile(ada, message.Files[0].Hash, message.Files[0].Name).Execute())
	defer os.Remove(download.Name())
	content, _ := io.ReadAll(download)
	same(string(content), "plain")

	// GetRooms is left out: it needs the validator that go.mod names, and Debian's older one refuses arrays.
	size, policy := "5GiB", client.NewRetentionInput()
	policy.SetMaxBytes(client.RetentionInputMaxBytes{String: &size})
	same(must(api.PutRetention(ada).RetentionInput(*policy).Execute()).Retention.GetMaxBytes(), int64(5<<30))

	// A later release may add fields.
	same(json.Unmarshal([]byte(`{"ID":5000000000,"PostedAt":"2030-01-01T00:00:00Z","More":1}`), posted), nil)
}
