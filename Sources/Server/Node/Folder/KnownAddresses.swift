import Foundation
import PeerNetwork

/// `node.addresses`: the last known addresses of the peers' names. With it, a node that starts while the name server is
/// down still finds its peers. If the file is missing or damaged, the node only has to wait for the look-ups.
extension AddressBook {
    private static let writer: DispatchQueue = DispatchQueue(label: "addresses")

    func restore(from folder: DataFolder) {
        guard let bytes = try? PrivateFile.read(folder.addresses),
            let contents = try? JSONDecoder().decode([String: [String]].self, from: Data(bytes))
        else { return }
        restore(contents)
    }

    /// Writes the file in the background, now and after every change.
    func keep(in folder: DataFolder) {
        let write: @Sendable (AddressBook) -> Void = { book in
            Self.writer.async {
                let contents = book.contents
                guard !contents.isEmpty, let data = try? JSONEncoder().encode(contents) else { return }
                try? PrivateFile.write(data, to: folder.addresses)
            }
        }
        observe(write)
        write(self)
    }
}
