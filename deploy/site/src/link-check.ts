import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "node-html-parser";

const ORIGIN = "http://site.invalid";

/** Throws if a built page links to a missing file or anchor of the site, or embeds a file from another host. */
export function checkLinks(site: string, pages: string[]): void {
    const documents = new Map(
        pages
            .map((page) => `/${page.replace(/\.md$/, ".html")}`)
            .map((path) => [path, parse(readFileSync(join(site, path), "utf8"))]),
    );
    const exists = ({ pathname, hash }: URL) => {
        const path = decodeURIComponent(pathname).replace(/\/$/, "/index.html");
        return hash
            ? documents.get(path)?.getElementById(decodeURIComponent(hash.slice(1)))
            : existsSync(join(site, path));
    };
    const problems = new Set<string>();
    for (const [path, document] of documents) {
        for (const element of document.querySelectorAll("[href], [src]")) {
            const link = element.getAttribute("href") ?? element.getAttribute("src") ?? "";
            const url = new URL(link, ORIGIN + path);
            if (url.origin === ORIGIN && !exists(url)) {
                problems.add(`${path} links to ${link}, which does not exist.`);
            } else if (url.origin !== ORIGIN && url.protocol !== "data:" && element.tagName !== "A") {
                problems.add(`${path} loads ${link} from another host.`);
            }
        }
    }
    if (problems.size > 0) {
        throw new Error(["Correct these links in the Markdown:", ...problems].join("\n"));
    }
}
