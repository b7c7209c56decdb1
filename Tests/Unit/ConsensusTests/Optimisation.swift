/// Whether the tests were built with optimisation, and so can run at full size.
var isOptimised: Bool {
    #if DEBUG
        false
    #else
        true
    #endif
}
