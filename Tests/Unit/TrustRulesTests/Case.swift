import Testing
import TrustRules
import Values

/// A row of a table: what is given, and what a rule must make of it.
struct Case<Given: Sendable, Expected: Sendable>: Sendable, CustomTestStringConvertible {
    let testDescription: String
    let given: Given
    let expected: Expected

    init(_ name: String, _ given: Given, _ expected: Expected) {
        (testDescription, self.given, self.expected) = (name, given, expected)
    }
}

func client(_ number: UInt64) -> ClientID { ClientID(rawValue: number) }

func clients(_ numbers: some Sequence<UInt64>) -> Set<ClientID> { Set(numbers.map(client)) }

func time(_ milliseconds: Int) -> Timestamp { Timestamp(milliseconds: Int64(milliseconds)) }

func results(right: Int = 0, wrong: Int = 0) -> Agreement { Agreement(compared: right + wrong, agreed: right) }

func partner(_ number: UInt64, right: Int = 0, wrong: Int = 0) -> ClientAgreement {
    ClientAgreement(client: client(number), agreement: results(right: right, wrong: wrong))
}

/// In a service where trust needs 100 results.
func standing(
    among independentClients: Int = 3, credit: Int = 100, disputes: Int = 0, rightKnown: Int = 0, wrongKnown: Int = 0,
    allies: Int = 0, opponents: Int = 0, accusers: Int = 0, areTrusted: Bool = true
) -> Standing {
    var standing = Standing(trustAfter: 100)
    (standing.independentClients, standing.credit, standing.disputes) = (independentClients, credit, disputes)
    (standing.rightKnown, standing.wrongKnown) = (rightKnown, wrongKnown)
    (standing.allies, standing.opponents) = (allies, opponents)
    (standing.accusers, standing.areAccusersTrusted) = (accusers, areTrusted)
    return standing
}

/// A small crew in which all work, unless `workers` says otherwise.
func crew(of size: Int, workers: Int? = nil, _ rivalry: Rivalry = Rivalry()) -> SmallCrew {
    guard let crew = SmallCrew(size: size, workers: workers ?? size, rivalry: rivalry) else {
        preconditionFailure("a crew of \(size) is small")
    }
    return crew
}
