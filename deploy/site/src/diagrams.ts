import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import mermaid from "mermaid";
import { tokensOf } from "./markdown.ts";

const THEMES = { light: "default", dark: "dark" } as const;
type Scheme = keyof typeof THEMES;

/** The widths, in pixels, that fit a desktop and a phone. style.css lets a diagram shrink to 70%. */
const WIDE = 880;
const NARROW = 480;

/** Mermaid sizes each box for this font. An SVG image cannot load other files, so each one embeds the font. */
const FONT = "node_modules/@fontsource/arimo";
const FONT_DATA = readFileSync(`${FONT}/files/arimo-latin-400-normal.woff2`, "base64");

/** The licences of the font and of the styles in the SVG files. */
export const diagramLicences = [FONT, "node_modules/mermaid"]
    .map((path) => `\n\n---\n\nName: ${basename(path)}\n\n${readFileSync(`${path}/LICENSE`, "utf8")}`)
    .join("");

/** Draws the Mermaid blocks of the pages as SVG files below a directory, and returns the HTML for each block's text. */
export async function drawDiagrams(pages: Map<string, string>, directory: string): Promise<Map<string, string>> {
    const diagrams = new Map<string, string>();
    mkdirSync(join(directory, "diagrams"), { recursive: true });
    for (const [source, markdown] of pages) {
        for (const { content } of tokensOf(markdown).filter((token) => token.info === "mermaid")) {
            try {
                const light = await picture(content, "light", directory);
                const dark = await picture(content, "dark", directory);
                diagrams.set(content, `<div class="diagram">${light}${dark}</div>`);
            } catch (cause) {
                throw new Error(`${source} has an invalid diagram: ${String(cause)}`, { cause });
            }
        }
    }
    return diagrams;
}

async function picture(text: string, scheme: Scheme, directory: string): Promise<string> {
    const wide = await draw(text, scheme, WIDE, directory);
    const narrow = await draw(text, scheme, NARROW, directory);
    const description = (/accDescr: *(.+)/.exec(text) ?? /accTitle: *(.+)/.exec(text))?.[1] ?? "Diagram";
    const alt = description.replaceAll("&", "&amp;").replaceAll('"', "&quot;");
    return `<div class="diagram-${scheme}">
        <picture style="--wide: ${wide.width}px; --narrow: ${narrow.width}px">
            <source media="(max-width: 640px)" srcset="${narrow.url}" width="${narrow.width}" height="${narrow.height}">
            <img src="${wide.url}" width="${wide.width}" height="${wide.height}" alt="${alt}">
        </picture>
        <a href="${wide.url}" target="_blank">Open the whole diagram</a></div>`;
}

async function draw(text: string, scheme: Scheme, availableWidth: number, directory: string) {
    const sequence = { width: 100, actorMargin: 20, diagramMarginX: 15 };
    const options = { availableWidth, config: { theme: THEMES[scheme], sequence } };
    await mermaid.prepare(text, options);
    const { svg, width, height } = mermaid.renderSync(text, options);
    // A file that is opened on its own needs the background of the page.
    const style = `<style>:root { background: ${scheme === "dark" ? "#1b1b1f" : "#fff"} }
        @font-face { font-family: Arimo; src: url(data:font/woff2;base64,${FONT_DATA}) }</style>`;
    const url = `/diagrams/${createHash("sha256").update(svg).digest("hex").slice(0, 16)}.svg`;
    writeFileSync(join(directory, url), svg.replace(/<\/svg>\s*$/, `${style}</svg>`));
    return { url, width: Math.ceil(width), height: Math.ceil(height) };
}
