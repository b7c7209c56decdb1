import TestConditions
import Testing

/// All tests on clusters of real processes. They run one at a time, so that they do not compete for the machine.
@Suite("Real nodes", .needsRealNodes, .serialized)
enum RealNodes {}
