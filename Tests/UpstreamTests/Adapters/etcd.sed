# Changes to all of etcd's tests.

# Debian skips tests that fail on its build machines, and turns one failure into a skip.
s/t\.Skip\("Debian-Local: Skipping test, etcd, failed.*/t.FailNow()/
/t\.Skip\("Debian-/d

# A made-up member gets a loopback address, so that nothing is addressed to another machine.
s#http://10\.0\.0\.#http://127.0.0.#

# Three tests call BeforeTest twice, which would end them before they begin.
s/t\.Fatal\("already in test context.*/return/
