"""How the scripts find and install the libraries that the program needs."""

import shutil

from machine import MachineTest

INSTALL = "source Scripts/lib/common.sh; install_missing"
OPENSSL_3 = '#define OPENSSL_VERSION_TEXT "OpenSSL 3.0.0"\n'


class Libraries(MachineTest):
    def setUp(self):
        super().setUp()
        self.headers = self.clone / "include"
        for name in ("openssl/evp.h", "zlib.h", "xxhash.h", "zip.h", "expat.h", "uchardet/uchardet.h"):
            (self.headers / name).parent.mkdir(parents=True, exist_ok=True)
            (self.headers / name).touch()
        (self.headers / "openssl/opensslv.h").write_text(OPENSSL_3)
        self.set_sqlite("3.37.0")
        compiler = shutil.which("clang") or shutil.which("cc")
        self.add("clang", f'exec "{compiler}" -nostdinc -I "$HOME/include" "$@"')
        self.add("curl")

    def set_sqlite(self, text):
        (self.headers / "sqlite3.h").write_text(f'#define SQLITE_VERSION "{text}"\n')

    def remove_headers(self):
        for name in ("sqlite3.h", "zip.h"):
            (self.headers / name).unlink()

    def test_the_lowest_versions_suffice(self):
        self.assertEqual(self.shell(INSTALL), "")

    def test_dnf_gets_its_own_names(self):
        self.remove_headers()
        self.add("dnf")
        self.add("dpkg-query", "exit 1")
        self.assertIn("run: sudo dnf install -y sqlite-devel libzip-devel\n", self.shell(INSTALL, status=1))

    def test_pacman_gets_its_own_names(self):
        self.remove_headers()
        self.add("pacman")
        self.assertIn("run: sudo pacman -S --needed --noconfirm sqlite libzip\n", self.shell(INSTALL, status=1))

    def test_apt_asks_dpkg(self):
        self.add("apt-get")
        self.add("dpkg-query", '[[ $3 != libzip-dev ]] && echo "install ok installed"')
        self.assertIn("run: sudo apt-get install -y libzip-dev\n", self.shell(INSTALL, status=1))

    def test_an_unknown_system_is_told_what_is_missing(self):
        self.remove_headers()
        self.assertIn("Debian's libsqlite3-dev libzip-dev\n", self.shell(INSTALL, status=1))

    def test_root_installs(self):
        (self.headers / "zip.h").unlink()
        self.add("id", "echo 0")
        self.add("dnf")
        self.shell(INSTALL)
        self.assertIn("dnf install -y libzip-devel\n", self.calls())

    def test_a_failed_installation_is_a_failure(self):
        (self.headers / "zip.h").unlink()
        self.add("id", "echo 0")
        self.add("pacman", "exit 1")
        self.assertIn("this command failed: pacman", self.shell(INSTALL, status=1))

    def test_an_old_sqlite_is_refused_before_the_build(self):
        self.set_sqlite("3.36.0")
        self.add("swift")
        output = self.shell("Scripts/check cluster/sample-list.csv", status=1)
        self.assertIn("has SQLite 3.36.0, and dmcheck needs 3.37", output)
        self.assertNotIn("swift build", self.calls())

    def test_an_old_swift_gets_one_warning_before_the_build(self):
        self.add("program")
        self.add_swift()
        for version, warnings in {"6.2.4": 1, "6.3": 1, "6.3.1": 0, "6.10": 0, "7.0": 0}.items():
            with self.subTest(version):
                shutil.rmtree(self.clone / ".build", ignore_errors=True)
                output = self.shell("Scripts/check cluster/sample-list.csv", SWIFT_VERSION=version)
                before_the_build = output[: output.index("The first build")]
                self.assertEqual(before_the_build.count(f"Swift {version} can miscompile"), warnings)

    def test_an_old_openssl_is_refused(self):
        (self.headers / "openssl/opensslv.h").write_text('#define OPENSSL_VERSION_TEXT "OpenSSL 1.1.1w"\n')
        self.assertIn("has OpenSSL 1.1.1w, and dmcheck needs 3.0", self.shell(INSTALL, status=1))

    def test_an_old_sqlite_is_refused_before_other_packages_are_installed(self):
        self.set_sqlite("3.34.1")
        (self.headers / "zip.h").unlink()
        self.add("id", "echo 0")
        self.add("dnf")
        self.assertIn("this machine has SQLite 3.34.1", self.shell(INSTALL, status=1))
        self.assertNotIn("dnf", self.calls())

    def offer_sqlite(self, manager, version):
        """Makes this the only manager. Like a new container, apt has no lists before its first update."""
        for name in ("apt-get", "dnf", "pacman"):
            (self.bin / name).unlink(missing_ok=True)
        (self.clone / "lists").unlink(missing_ok=True)
        self.set_sqlite(version)
        (self.headers / "sqlite3.h").rename(self.clone / "sqlite3.h")
        self.add("dpkg-query", "exit 1")
        self.add("apt-cache", f"[[ ! -e lists ]] || printf '%s:\\n  Installed: (none)\\n  Candidate: {version}-3\\n' $2")
        self.add(manager, {
            "apt-get": "if [[ $1 == update ]]; then : >lists; else [[ -e lists ]] && cp sqlite3.h include; fi",
            "dnf": f"if [[ $* == *repoquery*sqlite-devel ]]; then echo {version}; else cp sqlite3.h include; fi",
            "pacman": f"if [[ $1 == -Si ]]; then printf 'Name    : sqlite\\nVersion : 1:{version}-1\\n'; else cp sqlite3.h include; fi",
        }[manager])

    def test_only_a_manager_that_offers_a_new_enough_sqlite_installs_anything(self):
        self.add("id", "echo 0")
        for manager in ("apt-get", "dnf", "pacman"):
            with self.subTest(manager):
                self.offer_sqlite(manager, "3.34.1")
                self.assertIn(f"{manager} offers SQLite 3.34, and dmcheck needs 3.37", self.shell(INSTALL, status=1))
                self.assertFalse((self.headers / "sqlite3.h").exists())
                self.offer_sqlite(manager, "3.37.2")
                self.shell(INSTALL)
                self.assertTrue((self.headers / "sqlite3.h").exists())

    def test_a_user_is_not_told_to_install_an_old_sqlite(self):
        self.offer_sqlite("dnf", "3.9.0")
        self.assertIn("dnf offers SQLite 3.9,", self.shell(INSTALL, status=1))

    def test_a_version_that_the_manager_did_not_tell_is_checked_afterwards(self):
        self.offer_sqlite("dnf", "3.34.1")
        self.add("id", "echo 0")
        self.add("dnf", "[[ $1 == install ]] && cp sqlite3.h include")
        self.assertIn("this machine has SQLite 3.34.1", self.shell(INSTALL, status=1))

    def test_the_address_sanitizer_needs_python_for_the_stand_ins(self):
        self.add("dnf")
        self.assertIn("run: sudo dnf install -y python3\n", self.shell("Scripts/dev/sanitize address", status=1))
