import EtcdBase

/// What a body has returned, on its way back to the body's caller.
///
/// Unchecked, because both run on one actor, and nothing looks at the value in between.
struct BodyResult<Value>: @unchecked Sendable {
    let value: Value

    init(_ value: Value) { self.value = value }
}

/// The body of a lock, a lease or a registration. It runs in a task of its own, which can be cancelled alone, but on the caller's actor.
///
/// Unchecked, because it is called at most once, on that actor, while the caller waits for it.
final class LentBody<Input: Sendable, Value: Sendable>: @unchecked Sendable {
    typealias Body = (Input) async throws -> Value

    private var body: Body?

    private init(_ body: @escaping Body) { self.body = body }

    /// `use` must not return while its argument runs.
    static func lend(
        _ body: nonisolated(nonsending) (Input) async throws -> Value,
        isolation: isolated (any Actor)? = #isolation,
        to use: @Sendable (@escaping @Sendable (Input) async throws -> Value) async throws -> Value
    ) async throws -> Value {
        // Swift 6.2 crashes if `body` itself is made escaping. A closure runs on the actor if it captures `isolation`.
        try await lend(to: use, isolation: isolation) { input in
            _ = isolation
            return try await body(input)
        }
    }

    private static func lend(
        to use: @Sendable (@escaping @Sendable (Input) async throws -> Value) async throws -> Value,
        isolation: isolated (any Actor)?, body: Body
    ) async throws -> Value {
        // The compiler would store the length of this file's path, and builds in two places would differ.
        #sourceLocation(file:"LentBody",line:1)
        return try await withoutActuallyEscaping(body) { body in
            _ = isolation
            let lent: LentBody = LentBody(body)
            // The task may be released after this has returned.
            defer { lent.body = nil }
            do { return try await use { try await lent.run($0) } } catch { throw error.untyped }
        }
        #sourceLocation()
    }

    private func run(_ input: Input) async throws -> Value {
        guard let body else { preconditionFailure("a body runs after its call has returned") }
        return try await body(input)
    }
}
