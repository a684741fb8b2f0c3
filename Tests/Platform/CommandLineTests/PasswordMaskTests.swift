import CommandLine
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
}
