import EtcdBase

/// A connection of a client, as its loop numbers them.
struct ClientConnection: Hashable {
    var loop: UInt8
    /// 0: not known.
    var number: UInt32
}

/// Who is served next where pieces of work are done one after the other: each client that waits gets one piece, however many calls it has.
struct FairTurns {
    /// The calls of each client that waits, in their order.
    private var lines: [ClientConnection: Queue<ClientStream>] = [:]
    /// The clients that have a line, in the order of their turns.
    private var clients = Queue<ClientConnection>()

    var isEmpty: Bool { clients.isEmpty }

    /// `goesOn`: the call had the client's last turn, and its next ones too, until it is finished. Otherwise all the client's calls would be half
    /// done at the same time.
    mutating func add(_ call: ClientStream, of client: ClientConnection, goesOn: Bool = false) {
        if lines[client] == nil { clients.append(client) }
        if goesOn { lines[client, default: Queue()].prepend(call) } else { lines[client, default: Queue()].append(call) }
    }

    mutating func next() -> ClientStream? {
        guard let client = clients.popFirst() else { return nil }
        let call = lines[client]?.popFirst()
        if lines[client]?.isEmpty ?? true { lines[client] = nil } else { clients.append(client) }
        return call
    }
}
