"""How the scripts find and install the libraries that the program needs."""

import shutil

from machine import MachineTest

INSTALL = "source Scripts/lib/common.sh; install_missing"
OPENSSL_3 = '#define OPENSSL_VERSION_MAJOR 3\n#define OPENSSL_VERSION_TEXT "OpenSSL 3.0.0"\n'


class Libraries(MachineTest):
    def setUp(self):
        super().setUp()
        self.headers = self.clone / "include"
        for name in ("openssl/evp.h", "zlib.h", "xxhash.h", "zip.h", "expat.h", "uchardet/uchardet.h"):
            (self.headers / name).parent.mkdir(parents=True, exist_ok=True)
            (self.headers / name).touch()
        (self.headers / "openssl/opensslv.h").write_text(OPENSSL_3)
        self.set_sqlite(3037000, "3.37.0")
        compiler = shutil.which("clang") or shutil.which("cc")
        self.add("clang", f'exec "{compiler}" -nostdinc -I "$HOME/include" "$@"')
        self.add("curl")

    def set_sqlite(self, number, text):
        (self.headers / "sqlite3.h").write_text(f'#define SQLITE_VERSION_NUMBER {number}\n#define SQLITE_VERSION "{text}"\n')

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
        self.set_sqlite(3036000, "3.36.0")
        self.add("swift")
        output = self.shell("Scripts/check cluster/sample-list.csv", status=1)
        self.assertIn('has SQLite "3.36.0", and dmcheck needs 3.37', output)
        self.assertNotIn("swift", self.calls())

    def test_an_old_openssl_is_refused(self):
        (self.headers / "openssl/opensslv.h").write_text('#define OPENSSL_VERSION_TEXT "OpenSSL 1.1.1w"\n')
        self.assertIn('has "OpenSSL 1.1.1w", and dmcheck needs OpenSSL 3.0', self.shell(INSTALL, status=1))
