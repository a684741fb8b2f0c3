import CommandLine
import EtcdSystem
import Testing

@Suite struct PasswordMaskTests {
    @Test(arguments: [
        ("--x \"http://u:secret@h:1/a\": bad", "--x \"http://u:xxxxx@h:1/a\": bad"), ("://u:s/e@c,r:et@h", "://u:xxxxx@h"),
        ("a=http://h:1,b=http://u:one@h:2,c=http://v:two@h:3", "a=http://h:1,b=http://u:xxxxx@h:2,c=http://v:xxxxx@h:3"),
        ("\"u:secret@h:1\"", "\"u:xxxxx@h:1\""),
    ])
    func `a usage error shows no password of a URL`(text: String, shown: String) { #expect(UsageError(text).message == shown) }

    @Test(arguments: ["", "@", "://@", "http://u@h:1", "http://h:1 m@h", "unix:@name", "key:a@b", "write http://[user:password@]host:port"])
    func `other text stays as it is`(text: String) { #expect(PasswordMask.apply(to: text) == text) }

    @Test(arguments: [
        ("--user root:pw watch a:b", "--user root:xxxxx watch a:b"), ("--user=root:p=w:@ get k", "--user=root:xxxxx get k"),
        ("--user root --password -pw lock", "--user root --password xxxxx lock"), ("-password pw -username u", "-password xxxxx -username u"),
        ("-u root:pw ls", "-u root:xxxxx ls"), ("--dest-user=a:b --dest-password=pw", "--dest-user=a:xxxxx --dest-password=xxxxx"),
        ("user add alice:pw --endpoints m1:2379", "user add alice:xxxxx --endpoints m1:2379"),
        ("-node http://u:pw@m1:2379 --node=http://u:pw@m2", "-node http://u:xxxxx@m1:2379 --node=http://u:xxxxx@m2"),
    ])
    func `passwords are masked in arguments`(given: String, shown: String) {
        #expect(PasswordMask.apply(toArguments: given.split(separator: " ").map(String.init)).joined(separator: " ") == shown)
    }

    @Test(arguments: [
        "user add --no-password alice", "--password-file /run/pw --user root", "--min-password-length 8 --auth-token jwt,ttl=5m",
        "put password swordfish", "--endpoints=m1:2379 -- - -- =", "--password=",
    ])
    func `other arguments stay`(given: String) {
        let words = given.split(separator: " ").map(String.init)
        #expect(PasswordMask.apply(toArguments: words) == words)
    }

    @Test(arguments: [
        ("ETCDCTL_USERNAME=root:pw", "ETCDCTL_USERNAME=root:xxxxx"), ("CONFD_PASSWORD=pw", "CONFD_PASSWORD=xxxxx"),
        ("AWS_SECRET_ACCESS_KEY=k", "AWS_SECRET_ACCESS_KEY=xxxxx"), ("AWS_SESSION_TOKEN=t", "AWS_SESSION_TOKEN=xxxxx"),
        ("https_proxy=u:pw@proxy:3128", "https_proxy=u:xxxxx@proxy:3128"), ("ETCD_ROOT_PASSWORD_FILE=/f", "ETCD_ROOT_PASSWORD_FILE=/f"),
        ("ETCD_INITIAL_CLUSTER_TOKEN=t", "ETCD_INITIAL_CLUSTER_TOKEN=t"), ("no equals sign", "no equals sign"),
    ])
    func `secrets are masked in variables`(given: String, shown: String) {
        #expect(PasswordMask.apply(toVariable: given) == shown)
    }
}
