"""Writes the results of bench/deployed into docs/performance.md and its chart, and its headlines into the READMEs."""

import html
import pathlib
import re
from typing import Any

DOCS = pathlib.Path(__file__).resolve().parent.parent / "docs"
BEGIN, END = "<!-- bench/deployed --write -->\n", "<!-- end of its output -->\n"
BAR_PIXELS, CHART_ROW_PIXELS = 380, 76
GROUPS = ("apache", "apache-sync", "apache-grpc", "nats", "nats-sync", "kafka", "kafka-sync", "floor")
DETAILS = ("pipelined: sent", "p99.9", "maximum")  # how the names of the rows end that the manual omits
EQUAL_SAFETY = "Where the other side does not sync, CafMQ has `ASYNC_FLUSH`, and the last column is the ratio with its default."
READMES = (DOCS.parent / "README.md", DOCS.parent / "README.zh-CN.md")
# A README has <!--NAME-->RATIO<!--/-->. These are the workload of each name, and the end of its peer's name.
HEADLINES = {"remoting": ("Java remoting client: sent and consumed", "no sync"),
             "remoting-sync": ("Java remoting client: sent and consumed", "SYNC_FLUSH"),
             "grpc": ("Java gRPC SDK: sent and consumed", "no sync")}
Row = dict[str, Any]


def rounded(value: float | None, digits: int = 3) -> str:
    return "" if value is None else f"{float(f'{value:.{digits}g}'):,.10g}"


def with_range(row: Row, side: str) -> str:
    """The median, and the lowest and highest round."""
    limits = row.get(f"{side}Range")
    return rounded(row[side]) + (f" ({rounded(limits[0])} to {rounded(limits[1])})" if limits else "")


def result_of(row: Row, side: str) -> str:
    share = row.get(f"{side}ColdShare")
    return with_range(row, side) + ("" if share is None or row[side] is None else f"; not warm, JIT {100 * share:.0f} %")


def ratio_of(row: Row, side: str) -> str:
    """The range pairs each side's lowest round with the other's highest."""
    if row.get(side) is None or not row["peer"]:
        return ""
    ours, peer = row.get(f"{side}Range"), row.get("peerRange")
    limits = f" ({rounded(ours[0] / peer[1], 2)} to {rounded(ours[1] / peer[0], 2)})" if ours and peer and peer[0] else ""
    return rounded(row[side] / row["peer"], 2) + limits


def manual_rows(rows: list[Row]) -> list[Row]:
    return [row for row in rows if row["group"] in GROUPS and not row["name"].endswith(DETAILS)]


def table(rows: list[Row]) -> str:
    """The last column is there if a row has measured CafMQ with its default and with another setting."""
    lines = [["Workload", "Unit", "CafMQ", "Compared with", "Its result", "Ratio", "Ratio with the default"], ["---"] * 7]
    lines += [[row["name"], row["unit"], result_of(row, "ours"), row["peerName"] or "", result_of(row, "peer"), ratio_of(row, "ours"),
               ratio_of(row, "ours" if row.get("default") is None else "default")] for row in rows]
    columns = 7 if any(row.get("default") is not None for row in rows) else 6
    return "".join(f"| {' | '.join(cells[:columns])} |\n" for cells in lines)


def with_headlines(readme: str, page: str) -> str:
    """A headline is the ratio of CafMQ's default, which is the last column of the page's table."""
    rows = [line.strip("| ").split(" | ") for line in page[page.index(BEGIN):page.index(END)].splitlines() if line.startswith("|")]

    def headline(found: re.Match[str]) -> str:
        workload, peer = HEADLINES[found[1]]
        (cells,) = [one for one in rows if one[0] == workload and one[3].endswith(peer)]
        return f"<!--{found[1]}-->{cells[-1].split()[0]}<!--/-->"

    return re.sub(r"<!--([a-z-]+)-->[^<]*<!--/-->", headline, readme)


def with_table(page: str, rows: list[Row], method: str) -> str:
    return f"{page[:page.index(BEGIN)]}{BEGIN}\n{table(rows)}\n{method}\n\n{page[page.index(END):]}"


def chart(rows: list[Row]) -> str:
    """Two bars for each row, on its own scale."""
    title, height = "Messages per second: three replicas, TLS, a user, 1 KiB; equal safety", 48 + CHART_ROW_PIXELS * len(rows)
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" width="790" height="{height}" viewBox="0 0 790 {height}" role="img" '
             'font-family="DejaVu Sans, Arial, sans-serif" font-size="13" fill="#1f2933">', f"<title>{title}</title>",
             f'<rect width="790" height="{height}" fill="#fff"/>', f'<text x="16" y="28" font-size="16" font-weight="bold">{title}</text>']
    for number, row in enumerate(rows):
        top = 60 + CHART_ROW_PIXELS * number
        parts.append(f'<text x="16" y="{top}" font-weight="bold">{html.escape(row["name"])}</text>')
        for y, name, value, colour in ((top + 22, "CafMQ", row["ours"], "#2563b0"), (top + 44, row["peerName"], row["peer"], "#9aa5b1")):
            width = round(BAR_PIXELS * value / max(row["ours"], row["peer"]))
            parts += [f'<text x="16" y="{y}">{html.escape(name)}</text>',
                      f'<rect x="330" y="{y - 14}" width="{width}" height="18" fill="{colour}"/>',
                      f'<text x="{336 + width}" y="{y}">{rounded(value)}</text>']
    return "\n  ".join(parts) + "\n</svg>\n"


def write(rows: list[Row], method: str) -> None:
    page = DOCS / "performance.md"
    page.write_text(with_table(page.read_text(), manual_rows(rows), f"{method}\n{EQUAL_SAFETY}"))
    for readme in READMES:
        readme.write_text(with_headlines(readme.read_text(), page.read_text()))
    (DOCS / "pictures/performance.svg").write_text(chart([row for row in rows if row["name"].endswith("sent and consumed")]))
