import EtcdClientCore
import Testing

@Suite struct EarlierNameTests {
    @Test func `the earlier names are the same types as the present names`() {
        #expect(EtcdClient.self == BlockingClient.self)
        #expect(Watch.self == BlockingWatch.self)
        #expect(WatchEvent.self == RawWatchEvent.self)
        #expect(KeyRange.self == RawKeyRange.self)
    }
}
