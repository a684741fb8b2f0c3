import EtcdBase

extension EventLoop {
    /// Lets this time pass, and deals with what happens meanwhile.
    package func pause(_ interval: Interval) {
        let end: Instant = Clock.now + interval
        while Clock.now < end { turn(until: end) }
    }
}
