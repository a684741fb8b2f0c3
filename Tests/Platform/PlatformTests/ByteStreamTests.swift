import CEtcdSystem
import EtcdBase
import EtcdSystem
import TestSupport
import Testing

@Suite struct ByteStreamTests {
    /// Reads once at each call, at most four bytes.
    private final class Owner: EventHandler {
        var stream: ByteStream
        var received: [UInt8] = []
        var calls = 0
        var isEnded = false
        init(_ stream: consuming ByteStream) { self.stream = stream }

        func ready(_ readiness: Readiness) {
            calls += 1
            guard !stream.progress(readiness).isDisjoint(with: [.readable, .closed]) else { return }
            var room = [UInt8](repeating: 0, count: 4)
            switch unsafe room.withUnsafeMutableBytes({ unsafe stream.read(into: $0) }) {
            case .bytes(let count): received += room[..<count]
            case .wouldBlock: break
            case .ended:
                isEnded = true
                stream.close()
            }
        }
    }

    private struct Connected {
        let loop: EventLoop
        let client: RawSocket
        let owner: Owner
        let layer: HoldingLayer?

        init(isHeld: Bool) throws {
            loop = try EventLoop()
            let (a, b) = try Socket.pair()
            client = RawSocket(a)
            layer = isHeld ? HoldingLayer(b, pieceBytes: 4) : nil
            owner = Owner(ByteStream(b, layer: layer, loop: loop))
            try owner.stream.start(.readable, owner)
        }

        func turn(_ times: Int) {
            for _ in 0..<times { loop.turn(until: Clock.now) }
            client.pump()
        }
    }

    @Test(arguments: [false, true])
    func `the owner is called until everything is read, wherever the bytes are held`(isHeld: Bool) throws {
        let test = try Connected(isHeld: isHeld)
        test.client.send((isHeld ? "?" : "") + "twenty bytes of text")
        test.turn(8)
        #expect(String(decoding: test.owner.received, as: UTF8.self) == "twenty bytes of text")
        let calls = test.owner.calls
        test.turn(2)
        #expect(test.owner.calls == calls, "nothing is left to read")
        test.client.close()
        test.turn(2)
        #expect(test.owner.isEnded)
        #expect(test.layer?.isClosed ?? true)
    }

    @Test func `a stream that does not want to read is not called for held bytes until it wants to`() throws {
        let test = try Connected(isHeld: true)
        test.client.send("?")
        test.turn(3)
        #expect(test.client.text == "!", "the layer has written in order to read")
        test.client.send("abcdefgh")
        test.turn(1)
        #expect(test.owner.received.count == 4)
        test.owner.stream.wait(for: [])
        test.turn(3)
        // One call was on its way already.
        #expect(test.owner.calls <= 6)
        let received = test.owner.received.count
        test.turn(3)
        #expect(test.owner.received.count == received)
        test.owner.stream.wait(for: .readable)
        test.turn(3)
        #expect(String(decoding: test.owner.received, as: UTF8.self) == "abcdefgh")
    }

    /// A client that uploads while it reads its answer slowly would fill the memory otherwise.
    @Test func `held bytes are not announced to an owner that only writes`() throws {
        let test = try Connected(isHeld: true)
        test.client.send("?")
        test.turn(3)
        test.client.send("abcdefgh")
        test.turn(1)
        #expect(test.owner.received.count == 4)
        test.owner.stream.wait(for: .writable)
        #expect(test.owner.stream.progress(.writable) == .writable)
        test.owner.stream.wait(for: [.readable, .writable])
        #expect(test.owner.stream.progress(.writable) == [.readable, .writable])
    }
}
