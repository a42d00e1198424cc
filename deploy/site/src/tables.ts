import type { Token } from "markdown-it";

/** The number of characters from which a cell is too long for a column on a phone. */
const LONG_CELL = 50;

/**
 * Gives each cell of a table with long cells the heading of its column, so that the stylesheet can stack the cells on a
 * phone. A table of short values keeps its columns, in which they are easier to compare.
 */
export function labelCells(page: Token[]): void {
    let headings: string[] = [];
    let cells: { token: Token; text: string }[] = [];
    for (const [index, token] of page.entries()) {
        if (token.type === "th_open") {
            headings.push(textOf(page[index + 1]));
        } else if (token.type === "td_open") {
            cells.push({ token, text: textOf(page[index + 1]) });
        } else if (token.type === "table_close") {
            if (cells.some((cell) => cell.text.length >= LONG_CELL)) {
                cells.forEach((cell, at) => cell.token.attrSet("data-label", headings[at % headings.length] ?? ""));
            }
            headings = [];
            cells = [];
        }
    }
}

function textOf(inline: Token | undefined): string {
    return inline?.children?.map((child) => child.content).join("") ?? "";
}
