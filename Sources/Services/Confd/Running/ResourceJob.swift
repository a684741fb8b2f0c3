import ConfdTemplates
import EtcdBase

/// A resource in use, and when it has to run next. Loop's thread.
final class ResourceJob {
    var resource: TemplateResource
    var backend: KeyBackend
    /// Shared by the resources with the same command; nil if there is nothing to reload.
    var reload: SharedReload?
    /// Nil: it waits for a change.
    private(set) var dueAt: Instant?
    var run: ResourceRun?
    /// Of its last run.
    private(set) var failure: ConfdError?
    private(set) var hasSucceeded = false
    private var failures = 0
    /// The keys of its last run; nil if the next one has to render in any case.
    private(set) var rendered: [KeysReading.Entry]?
    /// The next run is not put off by further changes.
    private var isForced = false
    private var firstChangeAt: Instant?

    init(_ resource: TemplateResource, _ backend: KeyBackend) { (self.resource, self.backend) = (resource, backend) }

    func force(at time: Instant) { (dueAt, isForced, rendered) = (time, true, nil) }

    /// Waits until the keys are quiet, but not for ever.
    func changed(at now: Instant, debounceMax: Interval) {
        let first = firstChangeAt ?? now
        firstChangeAt = first
        let bound = debounceMax > .zero ? debounceMax : max(resource.debounce.scaled(by: 4), .milliseconds(250))
        schedule(at: min(now + resource.debounce, first + bound))
    }

    func schedule(at time: Instant) { dueAt = isForced ? min(dueAt ?? time, time) : time }

    /// A change from now on makes it due again.
    func begin() { (dueAt, isForced, firstChangeAt) = (nil, false, nil) }

    /// `entries` are nil if they are not to be kept.
    func succeeded(_ entries: [KeysReading.Entry]?) { (failure, failures, hasSucceeded, rendered) = (nil, 0, true, isForced ? nil : entries) }

    /// Returns the number of failures in a row.
    func failed(_ error: ConfdError) -> Int {
        (failure, failures, rendered) = (error, failures + 1, nil)
        return failures
    }
}

/// A reload that one or more resources need. Loop's thread.
final class SharedReload {
    /// Nil: that of the application.
    let command: ResourceCommand?
    /// The file of the only resource that it serves; nil if it serves all that have this command.
    let owner: String?
    var isRunning = false
    /// Of its last run.
    private(set) var failure: ConfdError?
    /// The resources whose files have changed since it last began with success, by their destination.
    private(set) var waiting: [String: (resource: TemplateResource, marker: String?)] = [:]
    /// An earlier process has left it: this one has neither changed a file for it nor seen it fail.
    var isInherited: Bool { !hasChangedFile && failure == nil }
    private var hasChangedFile = false
    private var failures = 0
    private var retryAt: Instant?
    private var succeededAt: Instant?

    init(_ command: ResourceCommand?, owner: String?) { (self.command, self.owner) = (command, owner) }

    /// Nil if it is not needed.
    func dueAt(now: Instant) -> Instant? {
        guard let pause = waiting.values.map(\.resource.reloadIntervalMin).min() else { return nil }
        return max(retryAt ?? now, succeededAt.map { $0 + pause } ?? now)
    }

    /// A changed file may mend what has failed, so it is tried at once.
    func request(for resource: TemplateResource, marker: String?, isChanged: Bool) {
        waiting[resource.destination] = (resource, marker)
        if isChanged { (retryAt, hasChangedFile) = (nil, true) }
    }

    /// Returns whom this run serves.
    func begin() -> [(resource: TemplateResource, marker: String?)] {
        defer { (waiting, isRunning) = ([:], true) }
        return waiting.ordered { $0.key < $1.key }.map(\.value)
    }

    func succeeded(at now: Instant) { (isRunning, failure, failures, retryAt, succeededAt) = (false, nil, 0, nil, now) }

    /// `pause` gives the time until the next attempt from the number of failures; nil if there is none.
    func failed(_ error: ConfdError, serving served: [(resource: TemplateResource, marker: String?)], at now: Instant, pause: (Int) -> Interval?) {
        (isRunning, failure, failures) = (false, error, failures + 1)
        guard let pause = pause(failures) else { return }
        if waiting.isEmpty { retryAt = now + pause }
        for request in served where waiting[request.resource.destination] == nil { waiting[request.resource.destination] = request }
    }
}
