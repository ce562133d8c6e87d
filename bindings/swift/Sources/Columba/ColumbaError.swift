import Foundation

/// Why a call or a queued message has failed. Match one by its code: `catch ColumbaError.Code.notAMember`.
public struct ColumbaError: Error, Hashable, Decodable {
    public let code: Code
    /// What failed and what to do, in English.
    public let message: String
    /// Whether the same call may succeed later.
    public let isRetryable: Bool

    init(_ code: Code, _ message: String, isRetryable: Bool = false) {
        self.code = code
        self.message = message
        self.isRetryable = isRetryable
    }

    private enum CodingKeys: String, CodingKey {
        case code, message
        case isRetryable = "retryable"
    }
}

extension ColumbaError: LocalizedError, CustomStringConvertible {
    public var description: String { "\(code.rawValue): \(message)" }
    public var errorDescription: String? { message }
}

extension ColumbaError {
    /// A name from Columba's error reference. Later versions may add codes, so this is not an enum.
    public struct Code: RawRepresentable, Hashable, Decodable, Sendable {
        public let rawValue: String

        public init(rawValue: String) {
            self.rawValue = rawValue
        }

        public static func ~= (code: Code, error: any Error) -> Bool {
            (error as? ColumbaError)?.code == code
        }

        public static let unavailable = Code(rawValue: "UNAVAILABLE")
        public static let timeout = Code(rawValue: "TIMEOUT")
        public static let overloaded = Code(rawValue: "OVERLOADED")
        public static let outcomeUnknown = Code(rawValue: "OUTCOME_UNKNOWN")
        public static let shuttingDown = Code(rawValue: "SHUTTING_DOWN")
        public static let noNode = Code(rawValue: "NO_NODE")
        public static let disconnected = Code(rawValue: "DISCONNECTED")
        public static let staleTopology = Code(rawValue: "STALE_TOPOLOGY")
        public static let diskFull = Code(rawValue: "DISK_FULL")
        public static let clockWrong = Code(rawValue: "CLOCK_WRONG")
        public static let badAnswer = Code(rawValue: "BAD_ANSWER")
        public static let undecided = Code(rawValue: "UNDECIDED")
        public static let rateLimited = Code(rawValue: "RATE_LIMITED")
        public static let starting = Code(rawValue: "STARTING")
        public static let invalid = Code(rawValue: "INVALID")
        public static let tooLarge = Code(rawValue: "TOO_LARGE")
        public static let unknownConversation = Code(rawValue: "UNKNOWN_CONVERSATION")
        public static let notAMember = Code(rawValue: "NOT_A_MEMBER")
        public static let clockAhead = Code(rawValue: "CLOCK_AHEAD")
        public static let idConflict = Code(rawValue: "ID_CONFLICT")
        public static let wrongSender = Code(rawValue: "WRONG_SENDER")
        public static let notAReplica = Code(rawValue: "NOT_A_REPLICA")
        public static let notFound = Code(rawValue: "NOT_FOUND")
        public static let cancelled = Code(rawValue: "CANCELLED")
        public static let unknownMessage = Code(rawValue: "UNKNOWN_MESSAGE")
        public static let notTheSender = Code(rawValue: "NOT_THE_SENDER")
        public static let messageDeleted = Code(rawValue: "MESSAGE_DELETED")
        public static let displaced = Code(rawValue: "DISPLACED")
        public static let notAllowed = Code(rawValue: "NOT_ALLOWED")
        public static let staleMembers = Code(rawValue: "STALE_MEMBERS")
        public static let unlinked = Code(rawValue: "UNLINKED")
        public static let messageExpired = Code(rawValue: "MESSAGE_EXPIRED")
        public static let tooManyPins = Code(rawValue: "TOO_MANY_PINS")
        public static let forbidden = Code(rawValue: "FORBIDDEN")
        public static let malformed = Code(rawValue: "MALFORMED")
        public static let protocolVersion = Code(rawValue: "PROTOCOL_VERSION")
        public static let wrongCluster = Code(rawValue: "WRONG_CLUSTER")
        public static let notSupported = Code(rawValue: "NOT_SUPPORTED")
        public static let wiped = Code(rawValue: "WIPED")
        public static let untrusted = Code(rawValue: "UNTRUSTED")
        public static let unknownKeyspace = Code(rawValue: "UNKNOWN_KEYSPACE")
        public static let olderCopy = Code(rawValue: "OLDER_COPY")
        public static let positionExpired = Code(rawValue: "POSITION_EXPIRED")
        public static let tooLate = Code(rawValue: "TOO_LATE")
        public static let suspended = Code(rawValue: "SUSPENDED")
        public static let rejected = Code(rawValue: "REJECTED")
        public static let alreadyExists = Code(rawValue: "ALREADY_EXISTS")
        public static let noMemory = Code(rawValue: "NO_MEMORY")
        public static let wrongKey = Code(rawValue: "WRONG_KEY")
        public static let io = Code(rawValue: "IO")
        public static let configuration = Code(rawValue: "CONFIGURATION")
        public static let corrupt = Code(rawValue: "CORRUPT")
        public static let inUse = Code(rawValue: "IN_USE")
        public static let newerFormat = Code(rawValue: "NEWER_FORMAT")
        public static let `internal` = Code(rawValue: "INTERNAL")
        public static let olderFormat = Code(rawValue: "OLDER_FORMAT")
        public static let wrongStore = Code(rawValue: "WRONG_STORE")
        public static let notQueued = Code(rawValue: "NOT_QUEUED")
    }
}
