import EtcdBase
import EtcdWire
import Testing

@testable import Proxy

@Suite struct ProxyRecordTests {
    @Test func `a record has the text that etcd's grpc-proxy writes`() throws {
        let record = ProxyRecord(address: "127.0.0.1:23790", host: "edge-1")
        #expect(record.text.string == #"{"Op":0,"Addr":"127.0.0.1:23790","Metadata":"{\"name\":\"edge-1\"}"}"#)
        #expect(try ProxyRecord(record.text.array) == record)
    }

    @Test func `records of others may lack the name, and what is none is refused`() throws {
        #expect(try ProxyRecord(Array(#"{"Addr":"a:1","Metadata":null,"More":[1]}"#.utf8)) == ProxyRecord(address: "a:1", host: ""))
        #expect(throws: JSONError.self) { try ProxyRecord(Array("a:1".utf8)) }
        #expect(throws: JSONError.self) { try ProxyRecord(Array(#"{"Addr":"a:1","Metadata":"x"}"#.utf8)) }
    }
}
