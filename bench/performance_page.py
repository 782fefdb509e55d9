"""Writes the results of bench/deployed into docs/performance.md and its chart."""

import html
import pathlib
from typing import Any

DOCS = pathlib.Path(__file__).resolve().parent.parent / "docs"
BEGIN, END = "<!-- bench/deployed --write -->\n", "<!-- end of its output -->\n"
BAR_PIXELS, CHART_ROW_PIXELS = 380, 76
GROUPS = ("apache", "apache-sync", "apache-grpc", "nats", "nats-sync", "kafka", "floor")
DETAILS = ("pipelined: sent", "p99.9", "maximum")  # how the names of the rows end that the manual omits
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


def ratio_with_range(row: Row) -> str:
    """The range pairs each side's lowest round with the other's highest."""
    ours, peer = row.get("oursRange"), row.get("peerRange")
    limits = f" ({rounded(ours[0] / peer[1], 2)} to {rounded(ours[1] / peer[0], 2)})" if ours and peer and peer[0] else ""
    return rounded(row["ratio"], 2) + limits


def manual_rows(rows: list[Row]) -> list[Row]:
    return [row for row in rows if row["group"] in GROUPS and not row["name"].endswith(DETAILS)]


def table(rows: list[Row]) -> str:
    lines = [["Workload", "Unit", "CafMQ", "Compared with", "Its result", "Ratio"], ["---"] * 6]
    lines += [[row["name"], row["unit"], result_of(row, "ours"), row["peerName"] or "", result_of(row, "peer"), ratio_with_range(row)]
              for row in rows]
    return "".join(f"| {' | '.join(cells)} |\n" for cells in lines)


def with_table(page: str, rows: list[Row], method: str) -> str:
    return f"{page[:page.index(BEGIN)]}{BEGIN}\n{table(rows)}\n{method}\n\n{page[page.index(END):]}"


def chart(rows: list[Row]) -> str:
    """Two bars for each row, on its own scale."""
    title, height = "Messages per second: three replicas, TLS, a user, 1 KiB; CafMQ syncs", 48 + CHART_ROW_PIXELS * len(rows)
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
    page.write_text(with_table(page.read_text(), manual_rows(rows), method))
    (DOCS / "pictures/performance.svg").write_text(chart([row for row in rows if row["name"].endswith("sent and consumed")]))
