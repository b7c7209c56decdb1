"""How Scripts/add-node --host waits for a node. The part that runs on the host runs here in a folder, with a virtual clock."""

from machine import MachineTest


class StartingANode(MachineTest):
    def start(self, joins_at: int, exits_at: int, status: int) -> str:
        library = self.clone / "Scripts/lib/host.sh"
        library.write_text(library.read_text().replace("/var/lib/dmcheck", ".").replace("/etc/dmcheck", "."))
        self.add("journalctl", "echo the reason")
        return self.shell(f"""
            source Scripts/lib/host.sh
            sleep() {{ SECONDS=$((SECONDS + 1)); ((SECONDS < {joins_at})) || : >node.json; }}
            host_runs() {{ ((SECONDS > 30 && SECONDS < {exits_at})); }}
            systemctl() {{ echo "$*" >>calls; [[ $1 != is-active ]] || ((SECONDS < {exits_at})); }}
            host_start""", status)

    def test_a_slow_node_is_waited_for(self) -> None:
        self.assertIn("still starting", self.start(joins_at=300, exits_at=9999, status=0))
        self.assertNotIn("disable", self.calls())

    def test_a_node_that_exits_is_disabled_and_its_log_is_shown(self) -> None:
        self.assertIn("the reason", self.start(joins_at=9999, exits_at=40, status=1))
        self.assertIn("disable", self.calls())
