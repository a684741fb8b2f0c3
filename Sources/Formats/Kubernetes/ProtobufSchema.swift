/// The few messages whose fields are shown by name. The numbers are those of generated.proto in k8s.io/apimachinery/pkg/apis/meta/v1 and
/// k8s.io/api/core/v1, which never change.
enum ProtobufSchema {
    typealias Message = [UInt32: (name: String, type: FieldType)]

    indirect enum FieldType: Sendable {
        case text, number, flag, time
        /// From text to text or bytes.
        case map
        case message(Message)
        case list(FieldType)
        case omitted
    }

    /// Every stored object begins with its metadata.
    static let object: Message = [1: ("metadata", .message(metadata))]

    static let secret: Message = [
        1: ("metadata", .message(metadata)), 2: ("data", .map), 3: ("type", .text), 4: ("stringData", .map), 5: ("immutable", .flag),
    ]

    private static let metadata: Message = [
        1: ("name", .text), 2: ("generateName", .text), 3: ("namespace", .text), 4: ("selfLink", .text), 5: ("uid", .text),
        6: ("resourceVersion", .text), 7: ("generation", .number), 8: ("creationTimestamp", .time), 9: ("deletionTimestamp", .time),
        10: ("deletionGracePeriodSeconds", .number), 11: ("labels", .map), 12: ("annotations", .map), 13: ("ownerReferences", .list(.message(owner))),
        14: ("finalizers", .list(.text)), 15: ("clusterName", .text), 17: ("managedFields", .list(.message(manager))),
    ]

    private static let owner: Message = [
        1: ("kind", .text), 3: ("name", .text), 4: ("uid", .text), 5: ("apiVersion", .text), 6: ("controller", .flag),
        7: ("blockOwnerDeletion", .flag),
    ]

    private static let manager: Message = [
        1: ("manager", .text), 2: ("operation", .text), 3: ("apiVersion", .text), 4: ("time", .time), 6: ("fieldsType", .omitted),
        7: ("fieldsV1", .omitted), 8: ("subresource", .text),
    ]
}
