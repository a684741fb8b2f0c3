// The load of the library's scenario "load" with etcd's Go client. It prints the processor time for a call in microseconds.
//
//	go_client ENDPOINT get|put TASKS CALLS
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"go.etcd.io/etcd/clientv3"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func microseconds() float64 {
	var usage syscall.Rusage
	must(0, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1000
}

func main() {
	client := must(clientv3.New(clientv3.Config{Endpoints: os.Args[1:2]}))
	writes, tasks, calls := os.Args[2] == "put", must(strconv.Atoi(os.Args[3])), must(strconv.Atoi(os.Args[4]))
	value := strings.Repeat("v", 256)
	must(client.Put(context.Background(), "key", value))
	start := microseconds()
	var group sync.WaitGroup
	for task := 0; task < tasks; task++ {
		group.Add(1)
		go func() {
			defer group.Done()
			for call := 0; call < calls/tasks; call++ {
				// Every call of the library has a timeout too.
				timeout, cancel := context.WithTimeout(context.Background(), time.Minute)
				if writes {
					must(client.Put(timeout, "key", value))
				} else {
					must(client.Get(timeout, "key"))
				}
				cancel()
			}
		}()
	}
	group.Wait()
	fmt.Println((microseconds() - start) / float64(calls/tasks*tasks))
}
