import Checks

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

extension NodeConfiguration {
    /// Adds the fault named by `DMCHECK_PLANTED_FAULT`. Only a build with the package trait `PlantedFaults` reads the
    /// variable.
    func withPlantedFault() throws(StartError) -> NodeConfiguration {
        #if PlantedFaults
            guard let name = ProcessInfo.processInfo.environment["DMCHECK_PLANTED_FAULT"], !name.isEmpty else {
                return self
            }
            guard let fault = PlantedFault.allCases.first(where: { "\($0)" == name }) else {
                throw StartError(
                    "DMCHECK_PLANTED_FAULT=\(name) names no planted fault",
                    remedy: "write one of \(PlantedFault.allCases.map { "\($0)" }.joined(separator: ", "))")
            }
            var configuration = self
            configuration.plantedFaults = [fault]
            return configuration
        #else
            return self
        #endif
    }
}
