import ShardMessages

enum RefusalCase: CallCase {
    case unauthenticated, notYours, leaseGone, identityTaken, inviteRequired, quarantined, throttled
    case unknownRevert, notConfigured
    case serviceNotInCapability, unknownService, revokedService, unknownUser, unknownClient, renewalTooEarly
    case possiblyListed, wrongSchema
    case unknownDataset, datasetExists, tooManyDatasets, noteChanged
    case idempotencyMismatch, confirmSlots, notFinished, registeredAgain, givenBack

    init(_ value: CheckRefusal) {
        switch value {
        case .unauthenticated: self = .unauthenticated
        case .notYours: self = .notYours
        case .leaseGone: self = .leaseGone
        case .identityTaken: self = .identityTaken
        case .inviteRequired: self = .inviteRequired
        case .quarantined: self = .quarantined
        case .throttled: self = .throttled
        case .serviceNotInCapability: self = .serviceNotInCapability
        case .unknownService: self = .unknownService
        case .revokedService: self = .revokedService
        case .unknownUser: self = .unknownUser
        case .possiblyListed: self = .possiblyListed
        case .wrongSchema: self = .wrongSchema
        case .unknownClient: self = .unknownClient
        case .unknownRevert: self = .unknownRevert
        case .unknownDataset: self = .unknownDataset
        case .datasetExists: self = .datasetExists
        case .tooManyDatasets: self = .tooManyDatasets
        case .noteChanged: self = .noteChanged
        case .notConfigured: self = .notConfigured
        case .renewalTooEarly: self = .renewalTooEarly
        case .idempotencyMismatch: self = .idempotencyMismatch
        case .confirmSlots: self = .confirmSlots
        case .notFinished: self = .notFinished
        case .registeredAgain: self = .registeredAgain
        case .givenBack: self = .givenBack
        }
    }

    var samples: [CheckRefusal] {
        switch self {
        case .unauthenticated: [.unauthenticated]
        case .notYours: [.notYours]
        case .leaseGone: [.leaseGone]
        case .identityTaken: [.identityTaken(field: "secret")]
        case .inviteRequired: [.inviteRequired]
        case .quarantined: [.quarantined(reason: ""), .quarantined(reason: "wäs")]
        case .throttled: [.throttled(retryAfterSeconds: 0), .throttled(retryAfterSeconds: 900)]
        case .serviceNotInCapability: [.serviceNotInCapability]
        case .unknownService: [.unknownService]
        case .revokedService: [.revokedService]
        case .unknownUser: [.unknownUser]
        case .possiblyListed: [.possiblyListed]
        case .wrongSchema: [.wrongSchema]
        case .unknownClient: [.unknownClient]
        case .unknownRevert: [.unknownRevert]
        case .unknownDataset: [.unknownDataset]
        case .datasetExists: [.datasetExists]
        case .tooManyDatasets: [.tooManyDatasets]
        case .noteChanged: [.noteChanged]
        case .notConfigured: [.notConfigured]
        case .renewalTooEarly: [.renewalTooEarly]
        case .idempotencyMismatch: [.idempotencyMismatch]
        case .confirmSlots: [.confirmSlots]
        case .notFinished: [.notFinished]
        case .registeredAgain: [.registeredAgain]
        case .givenBack: [.givenBack]
        }
    }
}
