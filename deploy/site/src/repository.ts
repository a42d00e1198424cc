import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join, posix } from "node:path";

/** What building or running an example leaves in its directory. */
const GENERATED = /^(target|node_modules|\.venv|\.assent-dev|\.\w+_cache|__pycache__|data|.*\.(db|log))$/;

/** The directory with the generated pages. Each one replaces or adds the file with the same path in the repository. */
const GENERATED_PAGES = "target/manual";

/** The files from which the site is built. All paths are relative to the root. */
export class Repository {
    private readonly root: string;

    constructor(root: string) {
        this.root = root;
    }

    file(path: string): string {
        const generated = join(this.root, GENERATED_PAGES, path);
        return path.endsWith(".md") && existsSync(generated) ? generated : join(this.root, path);
    }

    has(path: string): boolean {
        return !path.startsWith("..") && existsSync(this.file(path));
    }

    isDirectory(path: string): boolean {
        return this.has(path) && statSync(this.file(path)).isDirectory();
    }

    read(path: string): string {
        return readFileSync(this.file(path), "utf8");
    }

    filesBelow(directory: string): string[] {
        const names = [directory, join(GENERATED_PAGES, directory)]
            .filter((path) => this.has(path))
            .flatMap((path) => readdirSync(this.file(path)));
        return [...new Set(names)]
            .filter((name) => !GENERATED.test(name))
            .sort()
            .map((name) => posix.join(directory, name))
            .flatMap((path) => (this.isDirectory(path) ? this.filesBelow(path) : [path]));
    }

    /** Returns the name of the Markdown page that shows a file or a directory on the site. */
    pageOf(path: string): string {
        if (this.isDirectory(path)) {
            return posix.join(path, "index.md");
        }
        return path.endsWith(".md") ? path.replace(/(^|\/)README\.md$/, "$1index.md") : `${path}.md`;
    }

    urlOf(path: string): string {
        return encodeURI(`/${this.pageOf(path)}`.replace(/\/index\.md$/, "/").replace(/\.md$/, ".html"));
    }
}

/** Returns the path to which a link on a page leads, or undefined unless the link has a relative path. */
export function targetOf(page: string, href: string): string | undefined {
    if (/^([a-z][a-z\d+.-]*:|[/#])/i.test(href)) {
        return undefined;
    }
    return posix.join(posix.dirname(page), decodeURI(href.replace(/\/?(#.*)?$/, "")));
}
