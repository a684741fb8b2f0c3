import EtcdClientCore
import Synchronization

/// A client's second thread, for leases, locks and registrations. It has its own connections and its own token, so that a renewal and the
/// cancellation of a body wait behind nothing else that the client does.
///
/// It starts with the first lease, and takes its endpoints from the first thread. Any thread.
final class LeaseThread: Sendable {
    private struct State {
        var settings: ClientConfiguration
        /// Those that were given before the thread has started, after those of `settings`. Its login may need an earlier password.
        var credentials: [EtcdClient.Credentials] = []
        var lookupFailure: String?
        var queue: JobQueue?
        var isClosed: Bool = false
    }

    /// Those that hold a lease for a body in which the present task runs.
    @TaskLocal static var holders: [LeaseThread] = []

    private let configuration: EtcdClient.Configuration
    private let state: Mutex<State>

    init(_ configuration: EtcdClient.Configuration, _ settings: ClientConfiguration) {
        var own: EtcdClient.Configuration = configuration
        (own.endpoints, own.memberListInterval) = ([], nil)
        self.configuration = own
        state = Mutex(State(settings: settings))
    }

    /// Starts the thread if need be.
    func queue() throws(EtcdError) -> JobQueue {
        try state.withLock { state throws(EtcdError) in
            guard !state.isClosed else { throw .closed }
            if let queue = state.queue { return queue }
            let queue: JobQueue = try ClientEngine.start("etcd-leases", configuration, state.settings, leases: nil)
            queue.post { [failure = state.lookupFailure] in $0.endpoints.lookupFailure = failure }
            for credentials in state.credentials { queue.post { $0.channel.login.use(user: credentials.user, secret: credentials.secret) } }
            (state.queue, state.credentials) = (queue, [])
            return queue
        }
    }

    func use(_ endpoints: [Endpoint], lookupFailure: String?) {
        state.withLock { state in
            (state.settings.endpoints, state.lookupFailure) = (endpoints, lookupFailure)
            state.queue?.post { engine in
                engine.endpoints.lookupFailure = lookupFailure
                engine.channel.setEndpoints(endpoints)
            }
        }
    }

    func use(_ credentials: EtcdClient.Credentials) {
        state.withLock { state in
            if let queue = state.queue {
                queue.post { $0.channel.login.use(user: credentials.user, secret: credentials.secret) }
            } else if state.credentials.last?.user != credentials.user || state.credentials.last?.secret != credentials.secret {
                state.credentials.append(credentials)
                if state.credentials.count > Login.formerPasswordsMax { state.credentials.removeFirst().apply(to: &state.settings) }
            }
        }
    }

    /// It does not start after this. Returns its queue if it has started.
    func retire() -> JobQueue? {
        state.withLock { state in
            state.isClosed = true
            return state.queue
        }
    }
}
