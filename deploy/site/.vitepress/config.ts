import { appendFileSync, cpSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import license from "rollup-plugin-license";
import { defineConfig } from "vitepress";
import { diagramLicences, drawDiagrams } from "../src/diagrams.ts";
import { checkLinks } from "../src/link-check.ts";
import { markdownOptions } from "../src/markdown.ts";
import { sidebar } from "../src/navigation.ts";
import { writePages } from "../src/pages.ts";
import { Repository } from "../src/repository.ts";
import { search } from "../src/search.ts";

// The tests set SITE_REPOSITORY to build a manual of their own.
const repository = new Repository(resolve(process.env.SITE_REPOSITORY ?? "../.."));
const srcDir = resolve("target/pages");
const outDir = repository.file("target/site");
const licences = join(outDir, "THIRD-PARTY.txt");

rmSync(srcDir, { recursive: true, force: true });
const pages = writePages(repository, srcDir);
const diagrams = await drawDiagrams(pages, join(srcDir, "public"));

export default defineConfig({
    title: "Assent",
    description: "Atomic operations across services",
    head: [["link", { rel: "icon", href: "data:," }]],
    srcDir,
    outDir,
    cacheDir: "target/cache",
    metaChunk: true,
    markdown: markdownOptions(repository, diagrams),
    themeConfig: {
        // A link with a target bypasses VitePress's router, which knows only the Markdown pages.
        nav: [
            { text: "Manual", link: "/docs/", activeMatch: "^/docs/" },
            { text: "Javadoc", link: "/javadoc/index.html", target: "_self" },
            { text: "Changelog", link: "/CHANGELOG.html" },
            { text: "Site licences", link: "/THIRD-PARTY.txt", target: "_self" },
        ],
        sidebar: sidebar(repository),
        outline: [2, 3],
        search: { provider: "local", options: search },
    },
    vite: {
        // The search index is one chunk, which the browser loads at the first search.
        build: { chunkSizeWarningLimit: 2000 },
        plugins: [
            {
                ...license({ thirdParty: { output: licences } }),
                apply: (config) => !config.build?.ssr,
            },
        ],
    },
    // checkLinks replaces VitePress's check, which covers neither anchors nor the navigation.
    ignoreDeadLinks: true,
    buildEnd({ pages }) {
        cpSync(repository.file("target/site-javadoc/apidocs"), join(outDir, "javadoc"), { recursive: true });
        appendFileSync(licences, diagramLicences);
        checkLinks(outDir, pages);
    },
});
