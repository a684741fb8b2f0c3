import CommandLine
import EtcdSystem

/// Turns the signals that would end the tool into events of a loop, until `end` is called. Those that the caller has the tool ignore, as `nohup`
/// does, stay ignored.
package struct SignalWatch {
    private let signals: Signals?

    package init(_ loop: EventLoop, _ received: @escaping (Int32) -> Void) {
        let fatal: [Int32] = EndingSignals.heeded
        Signals.block()
        signals = try? Signals(loop) { if fatal.contains($0) { received($0) } }
        if signals == nil { Signals.unblock() }
    }

    package func end() {
        signals?.cancel()
        Signals.unblock()
    }
}
