import EtcdBase

/// The settings of `SpaceTracking`, beside those of the replicated state. `ReplicaConfiguration` describes them.
package struct SpaceConfiguration {
    let maxRequestBytes: Int
    let disarmsSpaceAlarm: Bool
    let electionTicks: Int
    let patience: Interval
    let requestTimeout: Interval

    package init(maxRequestBytes: Int, disarmsSpaceAlarm: Bool, electionTicks: Int, patience: Interval, requestTimeout: Interval) {
        self.maxRequestBytes = maxRequestBytes
        self.disarmsSpaceAlarm = disarmsSpaceAlarm
        self.electionTicks = electionTicks
        self.patience = patience
        self.requestTimeout = requestTimeout
    }
}
