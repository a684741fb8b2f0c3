import EtcdHTTP

/// Values by open call. The server reuses a call's place for later ones, so that an array does for what would be a dictionary.
struct StreamTable<Value> {
    private var entries: [(stream: StreamHandle, value: Value)?] = []

    var values: [Value] { entries.compactMap { $0?.value } }

    subscript(stream: StreamHandle) -> Value? {
        get {
            guard stream.slot < entries.count, let entry = entries[stream.slot], entry.stream == stream else { return nil }
            return entry.value
        }
        set {
            while stream.slot >= entries.count { entries.append(nil) }
            if let newValue {
                entries[stream.slot] = (stream, newValue)
            } else if entries[stream.slot]?.stream == stream {
                entries[stream.slot] = nil
            }
        }
    }
}
