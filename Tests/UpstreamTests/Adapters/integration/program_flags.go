// Turns the configuration that a test gives a member into flags.

package integration

import (
	"crypto/tls"
	"fmt"
	"reflect"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3rpc"
)

func (m *member) flags(p *program, clientURLs []string) []string {
	settings := map[string]any{
		"name":                        m.Name,
		"data-dir":                    m.DataDir,
		"log-level":                   "warn",
		"enable-v2":                   true,
		"listen-client-urls":          strings.Join(clientURLs, ","),
		"advertise-client-urls":       m.ClientURLs,
		"listen-metrics-urls":         "http://" + p.metricsAddress,
		"listen-peer-urls":            m.PeerURLs[0].Scheme + "://" + p.peerSocket,
		"initial-advertise-peer-urls": m.PeerURLs,
		"initial-cluster-token":       m.InitialClusterToken,
		"force-new-cluster":           m.ForceNewCluster,
		"discovery":                   m.DiscoveryURL,
		"heartbeat-interval":          m.TickMs,
		"election-timeout":            int(m.TickMs) * m.ElectionTicks,
		"quota-backend-bytes":         m.QuotaBackendBytes,
		"max-txn-ops":                 m.MaxTxnOps,
		"max-request-bytes":           m.MaxRequestBytes,
		"snapshot-count":              m.SnapshotCount,
		"auth-token":                  m.AuthToken,
		"auth-token-ttl":              m.TokenTTL,
		"bcrypt-cost":                 m.BcryptCost,
		"grpc-keepalive-min-time":     m.pingIntervalMin,

		"experimental-snapshot-catchup-entries":        m.SnapshotCatchUpEntries,
		"experimental-enable-lease-checkpoint":         m.EnableLeaseCheckpoint,
		"experimental-enable-lease-checkpoint-persist": m.LeaseCheckpointPersist,
		"experimental-watch-progress-notify-interval":  m.progressInterval(),
		"experimental-corrupt-check-time":              m.CorruptCheckTime,
	}
	if m.DiscoveryURL == "" {
		settings["initial-cluster"] = m.InitialPeerURLsMap
	}
	if !m.NewCluster {
		settings["initial-cluster-state"] = "existing"
	}
	flags := flagsOf(settings)
	flags = append(flags, tlsFlags("", m.ClientTLSInfo)...)
	flags = append(flags, tlsFlags("peer-", m.PeerTLSInfo)...)
	return append(flags, fmt.Sprint("--strict-reconfig-check=", m.StrictReconfigCheck))
}

func tlsFlags(prefix string, info *transport.TLSInfo) []string {
	if info == nil {
		return nil
	}
	var suites []string
	for _, id := range info.CipherSuites {
		suites = append(suites, tls.CipherSuiteName(id))
	}
	versions := map[uint16]string{tls.VersionTLS12: "TLS1.2", tls.VersionTLS13: "TLS1.3"}
	return flagsOf(map[string]any{
		prefix + "cert-file":        info.CertFile,
		prefix + "key-file":         info.KeyFile,
		prefix + "trusted-ca-file":  info.TrustedCAFile,
		prefix + "client-cert-file": info.ClientCertFile,
		prefix + "client-key-file":  info.ClientKeyFile,
		prefix + "client-cert-auth": info.ClientCertAuth,
		"cipher-suites":             strings.Join(suites, ","),
		"tls-min-version":           versions[info.MinVersion],
		"tls-max-version":           versions[info.MaxVersion],
	})
}

// A zero value stands for the program's default.
func flagsOf(settings map[string]any) (flags []string) {
	for name, value := range settings {
		if !reflect.ValueOf(value).IsZero() {
			flags = append(flags, fmt.Sprintf("--%s=%v", name, value))
		}
	}
	return flags
}

// Some tests set the interval in a variable of their own process. It is read with up to a tenth of jitter.
func (m *member) progressInterval() time.Duration {
	interval := v3rpc.GetProgressReportInterval()
	isSetByTest := interval < time.Minute
	if isSetByTest {
		return max(m.WatchProgressNotifyInterval, interval.Truncate(time.Second))
	}
	return m.WatchProgressNotifyInterval
}
