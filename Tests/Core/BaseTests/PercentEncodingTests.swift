import EtcdBase
import Testing

@Suite struct PercentEncodingTests {
    @Test(arguments: [("a%2Fb%2f", "a/b/"), ("%C3%A9", "é"), ("%2541", "%41"), ("a+b", "a+b"), ("", "")])
    func `both ways of decoding agree on valid text`(text: String, decoded: String) throws {
        #expect(PercentEncoding.decoded(text.utf8) == Array(decoded.utf8))
        #expect(try PercentEncoding.decoded(strictly: Array(text.utf8)[...], plusIsBlank: false) == Array(decoded.utf8))
    }

    @Test(arguments: [("100%", "%"), ("a%4", "%4"), ("%zz%y", "%zz"), ("%+1", "%+1"), ("%-0a", "%-0")])
    func `a faulty escape stands for itself, or is named in the error`(text: String, escape: String) {
        #expect(PercentEncoding.decoded(text.utf8) == Array(text.utf8))
        let fault = #expect(throws: PercentEncoding.Fault.self) {
            try PercentEncoding.decoded(strictly: Array(("?" + text).utf8)[1...], plusIsBlank: false)
        }
        #expect(fault?.escape == escape)
    }

    @Test func `in a form a plus is a blank, unless it is encoded`() {
        #expect(PercentEncoding.decoded("a+%2B".utf8, plusIsBlank: true) == Array("a +".utf8))
        #expect(PercentEncoding.encoded("a/é +", keeping: "/") == "a/%C3%A9%20%2B")
    }
}
