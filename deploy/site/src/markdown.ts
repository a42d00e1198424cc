import { slug } from "github-slugger";
import MarkdownIt, { type Token } from "markdown-it";
import type { MarkdownEnv, MarkdownOptions, MarkdownRenderer } from "vitepress";
import { type Repository, targetOf } from "./repository.ts";
import { labelCells } from "./tables.ts";

const parser = new MarkdownIt({ html: true });

/** Returns the block and inline tokens of a page, in order. */
export function tokensOf(markdown: string): Token[] {
    return parser.parse(markdown, {}).flatMap((token) => [token, ...(token.children ?? [])]);
}

/** Removes the comments between blocks, which the site would otherwise show as text, like all HTML. */
export function withoutComments(markdown: string): string {
    const lines = markdown.split("\n");
    for (const { type, content, map } of tokensOf(markdown)) {
        if (type === "html_block" && map && /^\s*<!--.*-->\s*$/s.test(content)) {
            lines.fill("", ...map);
        }
    }
    return lines.join("\n");
}

/** Makes VitePress read a page as a forge does, instead of as a Vue template. */
export function markdownOptions(repository: Repository, diagrams: Map<string, string>): MarkdownOptions {
    return {
        html: false,
        attrs: { disable: true },
        anchor: { slugify: (heading) => slug(heading) },
        config(md) {
            md.disable("emoji");
            md.core.ruler.push("repository_links", ({ tokens, env }) => {
                for (const token of tokens.flatMap((block) => block.children ?? [])) {
                    rewriteLink(repository, (env as MarkdownEnv).relativePath, token);
                }
            });
            md.core.ruler.push("table_labels", ({ tokens }) => labelCells(tokens));
            decorate(md, "text", escapeBraces);
            decorate(md, "code_inline", escapeBraces);
            decorate(md, "fence", (html, { info, content }) => (info === "mermaid" && diagrams.get(content)) || html);
        },
    };
}

function rewriteLink(repository: Repository, page: string, token: Token): void {
    const href = token.attrGet("href");
    const target = href && targetOf(page, href);
    if (target) {
        token.attrSet("href", repository.urlOf(target) + href.replace(/^[^#]*/, ""));
    } else if (href?.startsWith("/downloads/")) {
        token.attrSet("download", "");
    }
}

function escapeBraces(html: string): string {
    return html.replaceAll("{{", "&#123;&#123;");
}

function decorate(md: MarkdownRenderer, rule: string, change: (html: string, token: Token) => string): void {
    const render = md.renderer.rules[rule];
    if (!render) {
        throw new Error(`markdown-it has no rule "${rule}".`);
    }
    md.renderer.rules[rule] = (tokens, index, ...rest) =>
        change(render(tokens, index, ...rest), tokens[index] as Token);
}
