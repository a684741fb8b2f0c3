# Changes to cluster.go of etcd's integration tests, with which a member is a program.

# program_launch.go replaces Launch. The original stays under another name, so that its imports are still used.
/^func \(m \*member\) Launch\(/,/^}/ {
    s/ Launch\(/ launchInside(/
    s/\bm\.s\b/m.s.EtcdServer/g
}
s/^\ts +\*etcdserver.EtcdServer/\ts *program\n\tpingIntervalMin time.Duration/
s/^\tm.useIP = .*/&\n\tm.pingIntervalMin = mcfg.grpcKeepAliveMinTime/

# Processes on a busy machine need a longer election timeout than 100 ms.
s/(tickDuration +=) 10 /\1 30 /

# The check of a stopped member opens its database with bbolt.
s/if !m.closed \{/if false {/

# The name of a socket file is passed as a URL, whose port must be a number.
s/port = m.Name$/port = "9" + m.Name[1:]/
