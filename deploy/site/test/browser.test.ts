// Reads the built site in Chromium, from jwebserver. Each test also fails on a script error or a request to another host.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { resolve } from "node:path";
import { createInterface } from "node:readline";
import { after, before, test } from "node:test";
import { type Browser, type BrowserContextOptions, chromium, type Page } from "playwright-core";
import { Repository } from "../src/repository.ts";

const DESKTOP = { width: 1440, height: 900 };
const PHONE = { width: 390, height: 844 };

const repository = new Repository(resolve("../.."));
const server = spawn("jwebserver", ["-b", "127.0.0.1", "-p", "0", "-o", "none", "-d", repository.file("target/site")], {
    stdio: ["ignore", "pipe", "inherit"],
    timeout: 900_000,
});
await once(server, "spawn");
let baseURL: string;
let browser: Browser;

before(async () => {
    for await (const line of createInterface(server.stdout)) {
        baseURL = /http:\S+/.exec(line)?.[0] ?? "";
        if (baseURL) {
            break;
        }
    }
    assert.ok(baseURL, "jwebserver did not start. Run deploy/site/build first.");
    browser = await chromium.launch({ executablePath: "/usr/bin/chromium" });
});

after(async () => {
    server.kill();
    await browser?.close();
});

function browse(name: string, options: BrowserContextOptions, read: (page: Page) => Promise<void>): void {
    test(name, async (context) => {
        const page = await browser.newPage({ baseURL, viewport: DESKTOP, ...options });
        context.after(() => page.close());
        const problems: string[] = [];
        page.on("pageerror", (error) => problems.push(error.message));
        await page.route(
            (url) => !url.href.startsWith(baseURL),
            (route) => {
                problems.push(`Request to ${route.request().url()}`);
                return route.abort();
            },
        );
        await read(page);
        assert.deepEqual(problems, []);
    });
}

/** Opens a page, and waits until its controls work. */
async function open(page: Page, url: string): Promise<void> {
    await page.goto(url);
    await page.waitForFunction(() => "__vue_app__" in (document.getElementById("app") ?? {}));
}

for (const [query, expected] of [
    ["assent.cluster.ssl-bundle", "reference/configuration"],
    ["direct-votes", "reference/configuration"],
    ["max_prepared_transactions", "developing/databases"],
    ["io.assent.participant.WorkOutsideBranchException", "developing/errors"],
    ["No address in assent.coordinators responds: node7:8080", "operating/runbook"],
    ["what happens if the coordinator goes down", "concepts/transactions"],
    ["does it work with Feign", "reference/spring-boot"],
    ["why is my transaction aborted", "operating/runbook"],
] as const) {
    browse(`the first five results for "${query}" lead to ${expected}`, {}, async (page) => {
        await open(page, "/");
        await page.getByRole("button", { name: "Search" }).click();
        await page.locator("#localsearch-input").fill(query);
        await page.locator(`.results > li:nth-child(-n+5) a.result[href^="/docs/${expected}.html#"]`).first().click();
        await page.locator(`main ._docs_${expected.replace("/", "_")}`).waitFor();
    });
}

browse("every diagram is legible in both colour schemes, on a desktop and on a phone", {}, async (page) => {
    const count = (path: string) => repository.read(path).match(/^ *```mermaid$/gm)?.length ?? 0;
    const paths = ["README.md", ...repository.filesBelow("docs")].filter((path) => count(path) > 0);
    assert.notEqual(paths.length, 0);
    for (const path of paths) {
        await open(page, repository.urlOf(path));
        for (const colorScheme of ["dark", "light"] as const) {
            await page.emulateMedia({ colorScheme });
            await page.locator(`.diagram-${colorScheme} img`).first().waitFor();
            for (const viewport of [DESKTOP, PHONE]) {
                await page.setViewportSize(viewport);
                const sizes = await page.locator(".diagram img:visible").evaluateAll(measureText);
                assert.equal(sizes.length, count(path), path);
                assert.ok(
                    sizes.every((size) => size >= 9),
                    `${path} has text of ${sizes.join(", ")} pixels`,
                );
            }
            assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), PHONE.width, path);
        }
    }
});

/** Returns the median size, in pixels on the screen, of the text in each SVG image. It runs in the browser. */
function measureText(images: HTMLImageElement[]): Promise<number[]> {
    return Promise.all(
        images.map(async (image) => {
            const source = image.previousElementSibling as HTMLSourceElement;
            const frame = document.createElement("iframe");
            frame.src = matchMedia(source.media).matches ? source.srcset : image.src;
            await new Promise((loaded) => document.body.appendChild(frame).addEventListener("load", loaded));
            const svg = frame.contentDocument?.querySelector("svg");
            if (!svg || frame.contentDocument?.querySelector("parsererror")) {
                throw new Error(`${frame.src} is not a valid image.`);
            }
            const sizes = [...svg.querySelectorAll("text")].map((text) => parseFloat(getComputedStyle(text).fontSize));
            const scale = image.clientWidth / svg.viewBox.baseVal.width;
            frame.remove();
            return (sizes.sort((a, b) => a - b)[Math.floor(sizes.length / 2)] ?? 0) * scale;
        }),
    );
}

browse("a table of sentences fits a phone, with the heading above each cell", { viewport: PHONE }, async (page) => {
    for (const name of [
        "concepts/choosing",
        "reference/configuration",
        "operating/secured-cluster",
        "operating/monitoring",
    ]) {
        await open(page, `/docs/${name}.html`);
        const overflows = await page
            .locator("main table")
            .evaluateAll((tables) => tables.map((table) => table.scrollWidth - table.clientWidth));
        assert.equal(Math.max(...overflows), 0, name);
    }
    const none = page.locator("td", { hasText: /^None$/ }).first();
    assert.equal(await none.evaluate((cell) => getComputedStyle(cell, "::before").content), '"Credentials"');
});

browse("the menu of a phone leads to a guide, whose example can be downloaded", { viewport: PHONE }, async (page) => {
    await open(page, "/");
    await page.getByRole("button", { name: "Menu", exact: true }).click();
    await page.locator(".VPSidebar").getByText("Developing applications").click();
    await page.locator(".VPSidebar").getByText("Migrating from Seata").click();
    await page.locator('main a[href="/docs/examples/seata/"]').first().click();
    const [download] = await Promise.all([page.waitForEvent("download"), page.getByText("seata.tar.gz").click()]);

    const pom = execFileSync("tar", ["-xzOf", await download.path(), "seata/pom.xml"]);
    assert.equal(pom.toString(), repository.read("docs/examples/seata/pom.xml"));
});

browse("the Javadoc has the packages for applications and no others", {}, async (page) => {
    const api = repository.read("testing/system-tests/src/test/java/io/assent/system/compatibility/PublicApiTest.java");
    await open(page, "/");
    await page.locator(".VPNavBar").getByText("Javadoc").click();
    await page.waitForURL("/javadoc/index.html");

    assert.deepEqual(
        await page.locator(".col-first a").allTextContents(),
        api.match(/(?<=")io\.assent\.[a-z.]+(?=")/g),
    );
});

browse("the site has the licences of the libraries that it bundles", {}, async (page) => {
    const licences = await (await page.request.get("/THIRD-PARTY.txt")).text();

    for (const name of ["vitepress", "@vue/runtime-core", "minisearch", "arimo"]) {
        assert.ok(licences.includes(`Name: ${name}\n`), name);
    }
    assert.match(licences, /Permission is hereby granted/);
});
