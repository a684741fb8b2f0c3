// Answers what the tests ask of a server, from the program's API and metrics.

package integration

import (
	"context"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"time"

	"github.com/coreos/go-semver/semver"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/types"
	"google.golang.org/grpc"
)

func (p *program) ID() types.ID {
	return types.ID(p.id.Load())
}

// learnID says whether the program has told its id.
func (p *program) learnID() bool {
	id, err := types.IDFromString(p.metric(`etcd_server_id\{server_id="(\w+)"`))
	if err != nil {
		return false
	}
	p.id.Store(uint64(id))
	return true
}

func (p *program) Leader() types.ID {
	return types.ID(p.Lead())
}

func (p *program) Lead() uint64 {
	// The tests call this in loops that do not pause.
	time.Sleep(5 * time.Millisecond)
	var status pb.StatusResponse
	if p.call("Maintenance/Status", &pb.StatusRequest{}, &status) == nil {
		return status.Leader
	}
	// With authentication, Status needs a user.
	return p.leaderByMetrics()
}

func (p *program) leaderByMetrics() (id uint64) {
	if p.metric(`etcd_server_has_leader (\d)`) != "1" {
		return 0
	}
	programsByPID.Range(func(_, value any) bool {
		other := value.(*program)
		isReachable := !link{from: other, to: p}.isCut()
		if isReachable && other.metric(`etcd_server_is_leader (\d)`) == "1" {
			id = other.id.Load()
		}
		return true
	})
	return id
}

func (p *program) AppliedIndex() uint64 {
	index, _ := strconv.ParseFloat(p.metric(`etcd_server_proposals_applied_total (\S+)`), 64)
	return uint64(index)
}

func (p *program) ClusterVersion() *semver.Version {
	version, _ := semver.NewVersion(findInPage("http://"+p.controlAddress+"/version", `"etcdcluster":"([\d.]+)"`))
	return version
}

func (p *program) ReadyNotify() <-chan struct{} {
	isReady := func() bool { return p.Lead() != 0 && p.ClusterVersion() != nil }
	ready := make(chan struct{})
	go func() {
		if p.process.await(isReady) == nil {
			close(ready)
		}
	}()
	return ready
}

func (p *program) Alarm(_ context.Context, request *pb.AlarmRequest) (*pb.AlarmResponse, error) {
	response := &pb.AlarmResponse{}
	return response, p.call("Maintenance/Alarm", request, response)
}

func (p *program) call(method string, request, response any) error {
	connection, err := grpc.Dial(p.controlAddress, grpc.WithInsecure())
	if err != nil {
		return err
	}
	defer connection.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	return connection.Invoke(ctx, "/etcdserverpb."+method, request, response)
}

func (p *program) metric(pattern string) string {
	return findInPage("http://"+p.metricsAddress+"/metrics", "\n"+pattern)
}

var pageClient = http.Client{
	Timeout:   time.Second,
	Transport: &http.Transport{DisableKeepAlives: true, DisableCompression: true},
}

// findInPage returns the pattern's first group, or an empty string.
func findInPage(url, pattern string) string {
	response, err := pageClient.Get(url)
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	if found := regexp.MustCompile(pattern).FindSubmatch(text); found != nil {
		return string(found[1])
	}
	return ""
}
