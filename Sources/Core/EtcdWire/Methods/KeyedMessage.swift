/// The messages of etcd's services that hold keys, and where: what a namespace has to change in them.
package enum KeyedMessage: Sendable {
    case rangeRequest, putRequest, deleteRequest, txnRequest, compare, operation
    case rangeResponse, rangeStreamResponse, putResponse, deleteResponse, txnResponse, result, pair
    case watchRequest, watchCreation, watchResponse, event
    case leaseResponse
    case namedRequest, unlockRequest, lockResponse
    /// A request or a response with a leader's key in field 1 or 2.
    case leaderInFirst, leaderInSecond, leaderKey, leaderResponse

    /// What a field means to a namespace.
    package enum Field {
        /// It is copied.
        case other
        case key
        /// The end of a range, which is not part of it.
        case end
        /// One of a list, in which keys of other namespaces can stand.
        case attachedKey
        case message(KeyedMessage)
    }

    package func field(_ number: UInt32) -> Field {
        switch (self, number) {
        case (.rangeRequest, 1), (.putRequest, 1), (.deleteRequest, 1), (.watchCreation, 1), (.compare, 3): .key
        case (.rangeRequest, 2), (.deleteRequest, 2), (.watchCreation, 2), (.compare, 64): .end
        case (.txnRequest, 1): .message(.compare)
        case (.txnRequest, 2), (.txnRequest, 3): .message(.operation)
        case (.operation, 1): .message(.rangeRequest)
        case (.operation, 2): .message(.putRequest)
        case (.operation, 3): .message(.deleteRequest)
        case (.operation, 4): .message(.txnRequest)
        case (.rangeStreamResponse, 1), (.result, 1): .message(.rangeResponse)
        case (.rangeResponse, 2), (.putResponse, 2), (.deleteResponse, 3), (.event, 2), (.event, 3), (.leaderResponse, 2): .message(.pair)
        case (.txnResponse, 3): .message(.result)
        case (.result, 2): .message(.putResponse)
        case (.result, 3): .message(.deleteResponse)
        case (.result, 4): .message(.txnResponse)
        case (.watchRequest, 1): .message(.watchCreation)
        case (.watchResponse, 11): .message(.event)
        case (.leaseResponse, 5): .attachedKey
        case (.pair, 1), (.namedRequest, 1), (.unlockRequest, 1), (.lockResponse, 2), (.leaderKey, 1), (.leaderKey, 2): .key
        case (.leaderInFirst, 1), (.leaderInSecond, 2): .message(.leaderKey)
        default: .other
        }
    }

    /// A key that stands for a missing one. Members refuse an empty key, and a namespace must not turn it into one that exists; but a
    /// watch without a key begins with the first, and a lock may have the empty name.
    package var missingKey: [UInt8]? {
        switch self {
        case .watchCreation: [0]
        case .namedRequest: []
        default: nil
        }
    }
}
