import type { Token } from "markdown-it";

/** The number of characters from which a row is too long for columns on a phone. */
const LONG_ROW = 90;

/**
 * Gives each cell of a table with long rows the heading of its column, so that the stylesheet can stack the cells on a
 * phone. A table of short values keeps its columns, in which they are easier to compare.
 */
export function labelCells(page: Token[]): void {
    let headings: string[] = [];
    let rows: { token: Token; text: string }[][] = [];
    for (const [index, token] of page.entries()) {
        if (token.type === "tr_open") {
            rows.push([]);
        } else if (token.type === "th_open") {
            headings.push(textOf(page[index + 1]));
        } else if (token.type === "td_open") {
            rows.at(-1)?.push({ token, text: textOf(page[index + 1]) });
        } else if (token.type === "table_close") {
            if (rows.some((row) => row.map((cell) => cell.text).join("").length >= LONG_ROW)) {
                for (const row of rows) {
                    row.forEach((cell, column) => cell.token.attrSet("data-label", headings[column] ?? ""));
                }
            }
            headings = [];
            rows = [];
        }
    }
}

function textOf(inline: Token | undefined): string {
    return inline?.children?.map((child) => child.content).join("") ?? "";
}
