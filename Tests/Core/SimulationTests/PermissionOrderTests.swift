import EtcdWire
import Testing

@testable import Simulation

@Suite struct PermissionOrderTests {
    private func permission(_ key: UInt8, _ end: UInt8) -> Authpb.Permission { .with { ($0.key, $0.rangeEnd) = ([key], [end]) } }

    @Test func `the model follows the member's sort only among permissions with the same first key`() {
        let granted = [permission(2, 7), permission(1, 8), permission(2, 9), permission(0, 5)]
        // Descending, and one is lost.
        let wrong = [permission(2, 9), permission(2, 7), permission(1, 8)]
        #expect(UserModel.ordered(granted, tiesAsIn: wrong) == [permission(0, 5), permission(1, 8), permission(2, 9), permission(2, 7)])
        #expect(UserModel.ordered(granted, tiesAsIn: granted) == [permission(0, 5), permission(1, 8), permission(2, 7), permission(2, 9)])
    }
}
