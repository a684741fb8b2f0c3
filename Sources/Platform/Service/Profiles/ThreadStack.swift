import CStacks

/// The stack of one thread at one moment.
struct ThreadStack: Hashable {
    let threadID: Int32
    let threadName: String
    /// The thread did not respond, so at most its innermost function is known.
    let isBlocked: Bool
    /// An address inside each function, innermost first.
    let addresses: [UInt]

    private static let threadsMax: Int = 1024

    init(_ trace: stacks_trace) {
        threadID = trace.thread
        threadName = unsafe withUnsafeBytes(of: trace.thread_name) { unsafe String(decoding: Array($0).prefix { $0 != 0 }, as: UTF8.self) }
        isBlocked = trace.is_blocked
        addresses = unsafe withUnsafeBytes(of: trace.frames) { unsafe Array($0.bindMemory(to: UInt.self).prefix(Int(trace.count))) }
    }

    /// Waits up to a second for the threads to respond. For one caller at a time.
    static func ofOtherThreads() -> [ThreadStack] {
        let traces: [stacks_trace] = unsafe Array(unsafeUninitializedCapacity: threadsMax) { room, count in
            count = unsafe stacks_of_threads(room.baseAddress, threadsMax)
        }
        return traces.reversed().map(ThreadStack.init)
    }

    static func functionName(at address: UInt) -> String? { unsafe stacks_function_name(address).map { unsafe String(cString: $0) } }

    /// The same form as in a crash report.
    var text: String {
        let frames: [String] = addresses.map { address in
            Self.functionName(at: address).map { "  0x\(String(address, radix: 16)) \($0)\n" } ?? "  (unknown)\n"
        }
        return "thread \(threadID) \"\(threadName)\"\(isBlocked ? " (not responding)" : ""):\n" + frames.joined()
    }
}
