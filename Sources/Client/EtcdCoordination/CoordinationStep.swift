import EtcdBase

/// What a call of the Lock or Election service does next. The driver carries the steps out in their order.
package enum CoordinationStep: Sendable, Hashable {
    /// Ask the cluster in the caller's name. One question at a time is open; its answer goes to `CoordinationCall.answered` or `failed`.
    case ask(CoordinationQuestion, Bytes)
    /// A message for the call's own watch stream, which the first one opens. What comes back goes to `CoordinationCall.watched`.
    case watch(Bytes)
    /// A message for the caller. Observe sends any number, every other call one.
    case send(Bytes)
    /// The call has succeeded.
    case end
    case fail(code: Int, text: String)
}

/// The calls of the key-value and lease services that a step may need. The bytes beside it are the encoded request.
package enum CoordinationQuestion: Sendable, Hashable {
    case range, txn, deleteRange, leaseGrant
}
