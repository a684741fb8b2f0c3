import EtcdBase
import Testing

@testable import BackupService

/// The examples of Amazon's documentation: "Signature Calculations for the Authorization Header: Transferring Payload in a Single Chunk".
@Suite struct AWSSignatureTests {
    private let signature = AWSSignature(
        credentials: .init(keyID: "AKIAIOSFODNN7EXAMPLE", secret: "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"), region: "us-east-1")
    private let nothing = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

    private func authorization(
        _ method: String, _ path: String, _ query: [(String, String)] = [], headers: [(String, String)] = [], payload: String? = nil
    ) throws -> String {
        let seconds = try #require(WallTime.parse("2013-05-24T00:00:00Z")) / 1_000_000_000
        let fields = signature.fields(
            method, host: "examplebucket.s3.amazonaws.com", path: path, query: query, headers: headers, payload: payload ?? nothing, seconds: seconds)
        return try #require(fields.first { $0.0 == "Authorization" }?.1)
    }

    @Test func `a download with a range`() throws {
        #expect(
            try authorization("GET", "/test.txt", headers: [("Range", "bytes=0-9")])
                == "AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request,"
                + "SignedHeaders=host;range;x-amz-content-sha256;x-amz-date,Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41"
        )
    }

    @Test func `an upload with a special character in its name`() throws {
        let text = try authorization(
            "PUT", "/" + WebAddress.encoded(strictly: "test$file.text"),
            headers: [("Date", "Fri, 24 May 2013 00:00:00 GMT"), ("x-amz-storage-class", "REDUCED_REDUNDANCY")],
            payload: "44ce7dd67c959e0d3524ffac1771dfbba87d2b6b4b4e99e42034a8b803f8b072")
        #expect(text.hasSuffix("Signature=98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd"))
    }

    @Test func `queries with and without a value`() throws {
        #expect(
            try authorization("GET", "/", [("lifecycle", "")])
                .hasSuffix("Signature=fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543"))
        #expect(
            try authorization("GET", "/", [("prefix", "J"), ("max-keys", "2")])
                .hasSuffix("Signature=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"))
    }

    @Test func `text in answers is decoded once`() {
        let text = "<A><Key>a &amp;lt; &#98;&#x63; &unknown; &</Key></A><A><Key>2</Key></A><A><Key>"
        #expect(S3Text.value("Key", in: text[...]) == "a &lt; bc &unknown; &")
        #expect(S3Text.elements("A", in: text[...]).count == 2)
    }
}
