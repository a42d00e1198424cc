import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { basename, dirname, extname, join, relative } from "node:path";
import { tokensOf, withoutComments } from "./markdown.ts";
import { type Repository, targetOf } from "./repository.ts";

const HIGHLIGHTED = new Set(["java", "js", "json", "properties", "py", "sh", "sql", "toml", "ts", "xml", "yaml"]);

/** Listings repeat the code of the guides, and would displace the guides from the search results. */
const LISTING_OPTIONS = "---\nsearch: false\nprev: false\nnext: false\n---";

/**
 * Writes the input of VitePress into a directory: the manual, its images, and a page for each other file or directory
 * to which it links. Returns the Markdown by the path of its source.
 */
export function writePages(repository: Repository, directory: string): Map<string, string> {
    const pages = new Map<string, string>();
    const manual = repository.filesBelow("docs").filter((path) => path.endsWith(".md"));
    const sources = new Set(["README.md", "CHANGELOG.md", ...manual].map((path) => sourceOf(repository, path)));
    // The loop also visits the sources that it adds.
    for (const source of sources) {
        const page = repository.pageOf(source);
        const markdown = withoutComments(markdownOf(repository, source, join(directory, "public/downloads")));
        pages.set(source, markdown);
        mkdirSync(dirname(join(directory, page)), { recursive: true });
        writeFileSync(join(directory, page), markdown);
        for (const token of tokensOf(markdown)) {
            const href = token.attrGet("href") ?? token.attrGet("src");
            const target = href && targetOf(page, href);
            if (!target) {
                continue;
            }
            if (!repository.has(target)) {
                throw new Error(`${source} links to ${href}, which is not in the repository. Correct the link.`);
            }
            if (token.type === "image") {
                cpSync(repository.file(target), join(directory, target));
            } else {
                sources.add(sourceOf(repository, target));
            }
        }
    }
    return pages;
}

/** A directory and its README share a page. The page of an example also has the files, and others only the README. */
function sourceOf(repository: Repository, path: string): string {
    if (path.startsWith("docs/examples")) {
        return path.replace(/\/README\.md$/, "");
    }
    const readme = join(path, "README.md");
    return repository.has(readme) ? readme : path;
}

function markdownOf(repository: Repository, path: string, downloads: string): string {
    if (path.endsWith(".md")) {
        return repository.read(path);
    }
    const download = join(downloads, path);
    mkdirSync(dirname(download), { recursive: true });
    const title = `# \`${path}\``;
    if (!repository.isDirectory(path)) {
        cpSync(repository.file(path), download);
        return [LISTING_OPTIONS, title, downloadLink(path), codeBlock(repository, path)].join("\n\n");
    }
    const readme = join(path, "README.md");
    const files = repository.filesBelow(path);
    const entries = files.map((file) => relative(dirname(path), file));
    execFileSync("tar", ["-czf", `${download}.tar.gz`, "--", ...entries], { cwd: repository.file(dirname(path)) });
    return [
        LISTING_OPTIONS,
        repository.has(readme) ? repository.read(readme) : title,
        downloadLink(`${path}.tar.gz`),
        ...files
            .filter((file) => file !== readme)
            .flatMap((file) => [
                `## ${basename(file).replaceAll("_", "\\_")}`,
                `\`${relative(path, file)}\``,
                codeBlock(repository, file),
            ]),
    ].join("\n\n");
}

function downloadLink(path: string): string {
    return `Download [\`${basename(path)}\`](/downloads/${encodeURI(path)}).`;
}

function codeBlock(repository: Repository, path: string): string {
    const text = repository.read(path);
    if (text.includes("\0")) {
        return "This is a binary file.";
    }
    const extension = extname(path)
        .slice(1)
        .replace(/^m([jt]s)$/, "$1");
    const fence = "`".repeat(Math.max(2, ...(text.match(/`+/g) ?? []).map((run) => run.length)) + 1);
    return `${fence}${HIGHLIGHTED.has(extension) ? extension : "text"}\n${text.trimEnd()}\n${fence}`;
}
