// Clients with a connection, a login, a lease and a watch each lose their member, and all connect to the others at once.
// It prints the seconds until the last one is served again, the leases that were lost, and the attempts that failed.
//
//	storm CLIENTS USERS AUTHORITY CERTIFICATE KEY PID_OF_FIRST FIRST SECOND THIRD
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
)

const leaseSeconds = 180

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// Logs in, grants the lease if it is new, renews it, and watches from the first revision on. Returns the lease's time to live.
func attach(connection *grpc.ClientConn, number int, user string, isNew bool) (int64, error) {
	login, err := pb.NewAuthClient(connection).Authenticate(
		context.Background(), &pb.AuthenticateRequest{Name: user, Password: "a secret word"}, grpc.WaitForReady(true))
	if err != nil {
		return 0, err
	}
	ctx, leases := metadata.AppendToOutgoingContext(context.Background(), "token", login.Token), pb.NewLeaseClient(connection)
	if isNew {
		must(leases.LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: int64(number + 1), TTL: leaseSeconds}))
	}
	renewals, err := leases.LeaseKeepAlive(ctx)
	if err != nil {
		return 0, err
	}
	// A failure to send shows in Recv.
	_ = renewals.Send(&pb.LeaseKeepAliveRequest{ID: int64(number + 1)})
	renewed, err := renewals.Recv()
	if err != nil {
		return 0, err
	}
	watch, err := pb.NewWatchClient(connection).Watch(ctx)
	if err != nil {
		return 0, err
	}
	create := &pb.WatchCreateRequest{Key: []byte(fmt.Sprint("k/", number)), StartRevision: 1}
	_ = watch.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}})
	created, err := watch.Recv()
	if err == nil && created.Canceled {
		err = fmt.Errorf("the watch was refused: %s", created.CancelReason)
	}
	return renewed.TTL, err
}

func forAll(count, atOnce int, body func(int)) {
	var all sync.WaitGroup
	for first := 0; first < atOnce; first++ {
		all.Add(1)
		go func(number int) {
			defer all.Done()
			for ; number < count; number += atOnce {
				body(number)
			}
		}(first)
	}
	all.Wait()
}

func main() {
	clients, users, members := must(strconv.Atoi(os.Args[1])), must(strconv.Atoi(os.Args[2])), os.Args[7:]
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(must(os.ReadFile(os.Args[3])))
	security := credentials.NewTLS(&tls.Config{RootCAs: roots, Certificates: []tls.Certificate{must(tls.LoadX509KeyPair(os.Args[4], os.Args[5]))}})
	dial := func(member string) *grpc.ClientConn {
		return must(grpc.Dial(member, grpc.WithTransportCredentials(security), grpc.WithReadBufferSize(1024), grpc.WithWriteBufferSize(1024)))
	}
	connections := make([]*grpc.ClientConn, clients)
	forAll(clients, 64, func(number int) {
		connections[number] = dial(members[0])
		must(attach(connections[number], number, fmt.Sprint("user", number%users), true))
	})
	var lost, failed atomic.Int64
	began := time.Now()
	must(0, syscall.Kill(must(strconv.Atoi(os.Args[6])), syscall.SIGKILL))
	forAll(clients, clients, func(number int) {
		connections[number].Close()
		connection := dial(members[1+number%2])
		for {
			left, err := attach(connection, number, fmt.Sprint("user", number%users), false)
			if err == nil {
				if left <= 0 {
					lost.Add(1)
				}
				return
			}
			failed.Add(1)
			time.Sleep(time.Second)
		}
	})
	fmt.Println(time.Since(began).Seconds(), lost.Load(), failed.Load())
}
