import EtcdBase
import Testing

@testable import Gateway

@Suite struct JSONBoundaryTests {
    @Test func `objects are told apart wherever the text is cut`() {
        let objects = [#"{"a":"}\"{","b":[{}]}"#, "{}", #"{"c":{"d":"\\"}}"#]
        let text = Array(objects.joined().utf8)
        for cut in 0...text.count {
            var boundary = JSONBoundary()
            var found: [String] = []
            var present: [UInt8] = []
            for piece in [text[..<cut], text[cut...]] {
                var rest = Array(piece)
                while !rest.isEmpty {
                    guard let end = boundary.end(in: rest.rawSpan) else {
                        present += rest
                        break
                    }
                    found.append(String(decoding: present + rest[..<end], as: UTF8.self))
                    present = []
                    rest.removeFirst(end)
                }
            }
            #expect(found == objects && present.isEmpty, "cut at \(cut)")
        }
    }

    @Test func `text that is no object ends at its first byte, so that its reader can refuse it`() {
        for text in ["x{}", "\"{\"", "]", "1"] {
            var boundary = JSONBoundary()
            #expect(boundary.end(in: Array(text.utf8).rawSpan) == 1, "\(text)")
        }
    }
}
