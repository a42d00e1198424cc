import type { DefaultTheme } from "vitepress";
import { tokensOf } from "./markdown.ts";
import { type Repository, targetOf } from "./repository.ts";

const CONTENTS = "docs/README.md";

/** Derives the sidebar from the table of contents: a group for each heading, with the links in the lists below it. */
export function sidebar(repository: Repository): DefaultTheme.SidebarItem[] {
    const groups: Required<Pick<DefaultTheme.SidebarItem, "text" | "collapsed" | "items">>[] = [];
    const tokens = tokensOf(repository.read(CONTENTS));
    let listDepth = 0;
    for (const [index, token] of tokens.entries()) {
        const text = label(tokens[index + 1]?.content ?? "");
        const href = token.attrGet("href");
        const target = href && targetOf(CONTENTS, href);
        if (token.type === "heading_open") {
            groups.push({ text, collapsed: groups.some(({ items }) => items.length > 0), items: [] });
        } else if (token.tag === "li") {
            listDepth += token.nesting;
        } else if (target && listDepth > 0) {
            groups.at(-1)?.items.push({ text, link: repository.urlOf(target) });
        }
    }
    return groups.filter(({ items }) => items.length > 0);
}

/** VitePress reads a label as HTML. */
function label(text: string): string {
    return (text.charAt(0).toUpperCase() + text.slice(1)).replaceAll("&", "&amp;").replaceAll("<", "&lt;");
}
