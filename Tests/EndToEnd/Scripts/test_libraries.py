"""How the scripts find and install the libraries that the program needs."""

import shutil

from machine import MachineTest

INSTALL = "source Scripts/lib/common.sh; install_missing"
OPENSSL_3 = '#define OPENSSL_VERSION_TEXT "OpenSSL 3.0.0"\n'


class Libraries(MachineTest):
    def setUp(self):
        super().setUp()
        self.headers = self.clone / "include"
        (self.headers / "openssl").mkdir(parents=True)
        (self.headers / "openssl/opensslv.h").write_text(OPENSSL_3)
        self.set_sqlite("3.37.0")
        compiler = shutil.which("clang") or shutil.which("cc")
        self.add("clang", f'exec "{compiler}" -nostdinc -I "$HOME/include" "$@"')
        self.add_apt()

    def set_sqlite(self, text):
        (self.headers / "sqlite3.h").write_text(f'#define SQLITE_VERSION "{text}"\n')

    def test_the_lowest_versions_suffice(self):
        self.assertEqual(self.shell(INSTALL), "")

    def test_a_user_is_told_the_command(self):
        self.add_apt(missing="libzip-dev")
        self.assertIn("run: sudo apt-get install -y libzip-dev\n", self.shell(INSTALL, status=1))

    def test_root_installs_also_where_apt_has_no_lists_yet(self):
        self.add_apt(missing="libzip-dev")
        self.add("id", "echo 0")
        self.add("apt-get", "if [[ $1 == update ]]; then : >lists; else [[ -e lists ]] && echo $3 >installed; fi")
        self.shell(INSTALL)
        self.assertEqual((self.clone / "installed").read_text(), "libzip-dev\n")

    def test_a_failed_installation_is_a_failure(self):
        self.add_apt(missing="libzip-dev")
        self.add("id", "echo 0")
        self.add("apt-get", "exit 1")
        self.assertIn("this command failed: apt-get install -y libzip-dev\n", self.shell(INSTALL, status=1))

    def test_a_system_without_apt_gets_the_list_and_goes_on_if_it_has_the_libraries(self):
        (self.bin / "apt-get").unlink()
        self.assertRegex(self.shell(INSTALL), "Debian calls libsqlite3-dev .* curl")
        (self.headers / "sqlite3.h").unlink()
        self.assertRegex(self.shell(INSTALL, status=1), "Debian calls libsqlite3-dev .*\n.*cannot read sqlite3.h")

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

    def test_the_address_sanitizer_needs_python_for_the_stand_ins(self):
        self.add_apt(missing="python3")
        self.assertIn("run: sudo apt-get install -y python3\n", self.shell("Scripts/dev/sanitize address", status=1))
