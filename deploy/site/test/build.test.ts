// Runs the generator on small manuals in temporary directories.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { after, before, describe, test } from "node:test";
import { parse } from "node-html-parser";

const temporary = mkdtempSync(join(tmpdir(), "assent-site-"));
after(() => rmSync(temporary, { recursive: true }));

function build(...blocks: string[]) {
    const root = mkdtempSync(join(temporary, "manual-"));
    for (const [path, text] of Object.entries({
        "README.md": blocks.join("\n\n"),
        "CHANGELOG.md": "# Changelog",
        "docs/README.md": "# Manual\n\n[Home](../README.md)\n\n## Start\n\n- The [shop](examples/shop)",
        "docs/examples/shop/README.md": "# Shop",
        "docs/examples/shop/src/shop.js": "sell();",
        "docs/examples/shop/node_modules/pg/README.md": "[Broken](missing.md)",
        "docs/states.md": "# Outline",
        "target/manual/docs/states.md": "# States\n\n[Leader](leader.md)",
        "target/manual/docs/leader.md": "# Leader",
        "target/site-javadoc/apidocs/index.html": "",
    })) {
        mkdirSync(dirname(join(root, path)), { recursive: true });
        writeFileSync(join(root, path), text);
    }
    const { status, stderr } = spawnSync("node_modules/.bin/vitepress", ["build"], {
        env: { ...process.env, SITE_REPOSITORY: root },
        encoding: "utf8",
        timeout: 300_000,
    });
    return { status, stderr, site: join(root, "target/site") };
}

test("a link to a missing file fails the build", () => {
    const { status, stderr } = build("[Guide](docs/missing.md)");

    assert.equal(status, 1);
    assert.match(stderr, /README.md links to docs\/missing.md, which is not in the repository/);
});

test("a missing anchor and an image on another host fail the build", () => {
    const { status, stderr } = build("[A](#gone) [B](docs/README.md#lost) ![C](https://example.invalid/c.png)");

    assert.equal(status, 1);
    assert.match(stderr, /index.html links to #gone,/);
    assert.match(stderr, /index.html links to \/docs\/#lost,/);
    assert.match(stderr, /c.png from another host/);
});

test("an invalid diagram fails the build", () => {
    const { status, stderr } = build("```mermaid\nflowchart LR\na[ -->\n```");

    assert.equal(status, 1);
    assert.match(stderr, /README.md has an invalid diagram/);
});

describe("a valid manual", () => {
    const text = "<host> has {{ 1 + 1 }}, a:100:b and /orders/{id}";
    let site: string;
    const select = (selector: string) =>
        parse(readFileSync(join(site, "index.html"), "utf8")).querySelectorAll(selector);

    before(() => {
        const result = build("## 1. `a.b_c` & Node.js", "<!-- Hidden -->", text, `\`${text}\``, "## Same", "## Same");
        assert.equal(result.status, 0, result.stderr);
        site = result.site;
    });

    test("shows braces and placeholders as text, and hides comments", () => {
        assert.deepEqual(
            select("main p").map((paragraph) => paragraph.text),
            [text, text],
        );
    });

    test("has the same anchors as on a forge", () => {
        assert.deepEqual(
            select("main h2").map((heading) => heading.id),
            ["1-ab_c--nodejs", "same", "same-1"],
        );
    });

    test("has the lists of its table of contents as the sidebar", () => {
        assert.deepEqual(
            select(".VPSidebar .text").map((label) => label.text),
            ["Start", "Shop"],
        );
    });

    test("shows a generated page in place of its outline, and one that has no outline", () => {
        assert.match(readFileSync(join(site, "docs/states.html"), "utf8"), /<h1 id="states"/);
        assert.match(readFileSync(join(site, "docs/leader.html"), "utf8"), /<h1 id="leader"/);
    });

    test("offers an example for download without its installed packages", () => {
        const entries = execFileSync("tar", ["-tzf", join(site, "downloads/docs/examples/shop.tar.gz")]);

        assert.equal(entries.toString(), "shop/README.md\nshop/src/shop.js\n");
    });
});
