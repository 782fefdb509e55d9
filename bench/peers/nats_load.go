// Publishes to a JetStream stream with three replicas: a warm-up, then the same again, measured.
//
// Arguments: the URLs of the servers n0, n1, ... joined by commas, body bytes, messages, messages per second (0: as many as
// possible). At a rate, latency counts from when a message was due. Prints one JSON object.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"sort"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const subject = "orders"
const inFlightMax = 4000 // the client's default

type send struct {
	due time.Time
	ack jetstream.PubAckFuture
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func connect(url string) jetstream.JetStream {
	return must(jetstream.New(must(nats.Connect(url)), jetstream.WithPublishAsyncMaxPending(2*inFlightMax)))
}

// Returns the number of the server that leads the stream. The cluster refuses until it has formed.
func createStream(js jetstream.JetStream) int {
	config := jetstream.StreamConfig{Name: subject, Subjects: []string{subject}, Storage: jetstream.FileStorage, Replicas: 3}
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(time.Second) {
		stream, err := js.CreateStream(context.Background(), config)
		if err == nil && stream.CachedInfo().Cluster != nil && stream.CachedInfo().Cluster.Leader != "" {
			return must(strconv.Atoi(strings.TrimPrefix(stream.CachedInfo().Cluster.Leader, "n")))
		}
		if time.Now().After(deadline) {
			log.Fatal("the stream has no leader: ", err)
		}
	}
}

func run(js jetstream.JetStream, body []byte, count, rate int) string {
	open := make(chan send, inFlightMax)
	begin := time.Now()
	go func() {
		for i := 0; i < count; i++ {
			due := time.Now()
			if rate > 0 {
				due = begin.Add(time.Duration(i) * time.Second / time.Duration(rate))
				time.Sleep(time.Until(due))
			}
			open <- send{due, must(js.PublishAsync(subject, body))}
		}
		close(open)
	}()
	latencies := make([]float64, 0, count)
	failed := 0
	for one := range open {
		select {
		case <-one.ack.Ok():
		case <-one.ack.Err():
			failed++
		}
		latencies = append(latencies, time.Since(one.due).Seconds()*1e3)
	}
	seconds := time.Since(begin).Seconds()
	sort.Float64s(latencies)
	return fmt.Sprintf(`{"messagesPerSecond": %.0f, "sendP99Ms": %.3f, "failed": %d}`,
		float64(count)/seconds, latencies[count*99/100], failed)
}

func main() {
	urls := strings.Split(os.Args[1], ",")
	body := make([]byte, must(strconv.Atoi(os.Args[2])))
	count, rate := must(strconv.Atoi(os.Args[3])), must(strconv.Atoi(os.Args[4]))
	// Through another server, each message would take one more hop than on the other sides.
	js := connect(urls[createStream(connect(urls[0]))])
	run(js, body, count, rate)
	fmt.Println(run(js, body, count, rate))
}
