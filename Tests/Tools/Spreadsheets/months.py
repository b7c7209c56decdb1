"""Takes answer tables through LibreOffice and `check --update`, month after month: months.py PROGRAM

Each workbook begins as dmcheck's table of a sender's followers, and is then changed as an owner would change it.
"""

import csv
import os
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

import openpyxl
from openpyxl.formatting.rule import CellIsRule
from openpyxl.styles import Font
from openpyxl.worksheet.datavalidation import DataValidation
from openpyxl.worksheet.table import Table

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "StandIns"))
from world import Server, World  # noqa: E402

SEED, PEOPLE, MONTHS, SPARE_ROWS = 7, 40, 2, 60
# Commas, quotation marks and UTF-8. The last number asks for a file of each sheet.
ALL_SHEETS_AS_CSV = "csv:Text - txt - csv (StarCalc):44,34,76,1,,0,false,true,false,false,false,-1"
failures = []


def expect(what, found, wanted):
    if found != wanted:
        failures.append(what)
        print(f"FAILED {what}: found {found!r}, wanted {wanted!r}")


def letter(sheet, heading):
    return next(cell.column_letter for cell in sheet[1] if cell.value == heading)


def add_column(sheet, heading, value, last):
    column = sheet.max_column + 1
    sheet.cell(1, column, heading)
    for line in range(2, last + 1):
        sheet.cell(line, column, value(line))
    return letter(sheet, heading)


def add_to_do(sheet, last):
    can_write = letter(sheet, "canWrite")
    return add_column(sheet, "To do", lambda line: f'=IF({can_write}{line}="yes","write","skip")', last)


# The owners' changes


def formulas(book, sheet):
    """A calculated column with a colour rule, a column of choices, and a sheet that counts."""
    last = sheet.max_row
    to_do = add_to_do(sheet, last)
    rule = CellIsRule(operator="equal", formula=['"write"'], font=Font(color="008000"))
    sheet.conditional_formatting.add(f"{to_do}2:{to_do}{last}", rule)
    stage = add_column(sheet, "Stage", lambda _: "asked", last)
    sheet.add_data_validation(DataValidation(type="list", formula1='"asked,agreed"', sqref=f"{stage}2:{stage}{last}"))
    summary = book.create_sheet("Summary")
    summary.append([f'=COUNTIF(Answers!{to_do}:{to_do},"write")', "=A1*2"])


def ticks(_, sheet):
    """Empty tick boxes far down the sheet."""
    last = sheet.max_row
    add_to_do(sheet, last)
    add_column(sheet, "Sent", lambda _: False, last + SPARE_ROWS)


def table(_, sheet):
    """An Excel table whose calculated column names the table's columns."""
    last = sheet.max_row
    to_do = add_column(sheet, "To do", lambda _: '=IF(People[[#This Row],[canWrite]]="yes","write","skip")', last)
    sheet.auto_filter.ref = None
    sheet.add_table(Table(displayName="People", ref=f"A1:{to_do}{last}"))


def totals(_, sheet):
    """A row of totals directly below the accounts."""
    last = sheet.max_row
    to_do = add_to_do(sheet, last)
    sheet[f"A{last + 1}"] = "Total"
    sheet[f"{to_do}{last + 1}"] = f'=COUNTIF({to_do}2:{to_do}{last},"write")'


OWNERS = [formulas, ticks, table, totals]


class Office:
    def __init__(self, program, folder):
        self.program, self.folder = program, folder
        self.world = World(SEED, PEOPLE)
        server = Server(0, self.world)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        url = f"http://127.0.0.1:{server.server_address[1]}"
        self.environment = os.environ | {
            "DMCHECK_BLUESKY_URL": url,
            "DMCHECK_X_URL": url,
            "XDG_STATE_HOME": str(folder / "state"),
            "XDG_CONFIG_HOME": str(folder / "config"),
        }

    def run(self, *command):
        done = subprocess.run(
            command, env=self.environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=600
        )
        if done.returncode:
            sys.exit(f"{command} ended with {done.returncode}: {done.stderr}")
        return done.stderr

    def check(self, *arguments):
        return self.run(self.program, "check", "--from", "me.example", *arguments)

    def convert(self, files, kind, name):
        profile = f"-env:UserInstallation={self.folder.as_uri()}/office"
        self.run("soffice", profile, "--headless", "--convert-to", kind, "--outdir", self.folder / name, *files)
        return self.folder / name


def compare(owner, month, file, shown, said, truth):
    def check(what, found, wanted):
        expect(f"{owner.__name__}, month {month}: {what}", found, wanted)

    with open(shown / f"{file.stem}-Answers.csv", encoding="utf-8", newline="") as text:
        rows = list(csv.DictReader(text))
    lines = [line for line, row in enumerate(rows, 2) if row["accountID"]]
    people = [row for row in rows if row["accountID"]]
    others = [row for row in rows if not row["accountID"]]
    missing = {did for did, one in truth.items() if one["isFollower"]} - {row["accountID"] for row in people}
    check("followers without a row", missing, set())
    check("there are newcomers", any("new" in row["flags"].split() for row in people), True)
    check("doubtful rows", [row["account"] for row in people if "doubtful" in row["flags"]], [])
    check("flags of rows without an account", [row["flags"] for row in others if row["flags"]], [])
    can_write = [truth[row["accountID"]]["canWrite"] for row in people]
    check("canWrite", [row["canWrite"] for row in people], can_write)
    to_do = ["write" if answer == "yes" else "skip" for answer in can_write]
    check("the calculated column", [row["To do"] for row in people], to_do)
    check("the last account's row", lines[-1], len(people) + 1 + (owner is totals))
    check("a word about totals", "below the totals" in said, owner is totals and month == 1)

    sheet = openpyxl.load_workbook(file)["Answers"]
    last = sheet[f"A{lines[-1]}"]
    check("a newcomer's link", last.hyperlink and last.hyperlink.target, f"https://bsky.app/profile/{last.value}")
    if owner is formulas:
        count = to_do.count("write")
        check("the other sheet", (shown / f"{file.stem}-Summary.csv").read_text().strip(), f"{count},{2 * count}")
        choices = [rule.sqref for rule in sheet.data_validations.dataValidation]
        check("choices", [f"{letter(sheet, 'Stage')}{lines[-1]}" in cells for cells in choices], [True])
        colours = [rule.sqref for rule in sheet.conditional_formatting]
        check("colour rules", [f"{letter(sheet, 'To do')}{lines[-1]}" in cells for cells in colours], [True])
    elif owner is ticks:
        check("ticks", {row["Sent"] for row in rows}, {"FALSE"})
    elif owner is table:
        check("the table's last row", openpyxl.utils.range_boundaries(sheet.tables["People"].ref)[3], lines[-1])
    else:
        above = to_do[: rows.index(others[0])]
        check("the total", [row["To do"] for row in others], [str(above.count("write"))])


def main(program, folder):
    office = Office(program, folder)
    office.check("-o", folder / "first.xlsx")
    files = [folder / f"{owner.__name__}.xlsx" for owner in OWNERS]
    for owner, file in zip(OWNERS, files):
        book = openpyxl.load_workbook(folder / "first.xlsx")
        owner(book, book["Answers"])
        book.save(file)
    for month in range(1, MONTHS + 1):
        saved = office.convert(files, "xlsx", f"saved-{month}")
        files = [saved / file.name for file in files]
        office.world.pass_month()
        said = [office.check("--update", file) for file in files]
        shown = office.convert(files, ALL_SHEETS_AS_CSV, f"shown-{month}")
        truth = {one["accountID"]: one for one in office.world.truth([office.world.me])}
        for owner, file, words in zip(OWNERS, files, said):
            compare(owner, month, file, shown, words, truth)
    print(f"{len(OWNERS)} workbooks, {MONTHS} months, {len(failures)} failures")
    return 1 if failures else 0


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as scratch:
        sys.exit(main(os.path.abspath(sys.argv[1]), Path(scratch)))
