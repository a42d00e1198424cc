const POSTGRES_TOKEN =
    /--[^\r\n]*|\/\*|e'(?:[^'\\]+|\\[^]|'')*'?|'[^']*'?|"[^"]*"?|(\$(?:[\p{L}_][\p{L}\w]*)?\$)[^]*?(?:\1|$)|[\p{L}\w$]+|;/giu;
const MYSQL_TOKEN =
    /(?:--(?=\s)|#)[^\n]*|\/\*[^]*?(?:\*\/|$)|'(?:[^'\\]+|\\[^])*'?|"(?:[^"\\]+|\\[^])*"?|`[^`]*`?|[\w$]+|;/g;
const CONTROL =
    /^(?:begin(?! not )|start transaction|commit|rollback(?! (?:work |transaction )?to )|abort|prepare transaction|xa) /i;

/** Returns the first words of a statement in `sql` that begins or ends a transaction. Savepoints do not count. */
export function transactionControl(sql: string, postgres: boolean): string | undefined {
    const pattern = new RegExp(postgres ? POSTGRES_TOKEN : MYSQL_TOKEN);
    let words: string[] = [];
    for (;;) {
        const token = pattern.exec(sql)?.[0];
        if (token === undefined || token === ";") {
            const start = words.join(" ");
            if (CONTROL.test(`${start} `) || (postgres && /^end\b/i.test(start))) return start;
            if (token === undefined) return undefined;
            words = [];
        } else if (token === "/*") {
            pattern.lastIndex = endOfNestedComment(sql, pattern.lastIndex);
        } else if (words.length < 3 && !/^[-#/]/.test(token)) {
            words.push(token);
        }
    }
}

function endOfNestedComment(sql: string, start: number): number {
    let depth = 1;
    for (const match of sql.slice(start).matchAll(/\/\*|\*\//g)) {
        depth += match[0] === "/*" ? 1 : -1;
        if (depth === 0) return start + match.index + 2;
    }
    return sql.length;
}
