import type { DefaultTheme } from "vitepress";

/**
 * Treats a name such as `assent.files.lock-timeout` as one term, because its words occur on most pages. VitePress sends
 * the source text of these functions to the browser, so they cannot refer to anything outside themselves.
 */
export const search: DefaultTheme.LocalSearchOptions = {
    detailedView: true,
    // Otherwise, the label of a code block's language would become part of the block's first word.
    _render(markdown, env, md) {
        const html = md.render(markdown, env);
        return env.frontmatter?.search === false ? "" : html.replace(/<span class="lang">.*?<\/span>/g, " ");
    },
    miniSearch: {
        options: {
            // A name is also found by each of its words, and by each ending, such as `lock-timeout`.
            tokenize: (text) =>
                (text.replace(/&#?\w+;/g, " ").match(/\w+(?:[.-]\w+)*/g) ?? []).flatMap((name) => [
                    ...new Set([...name.matchAll(/[^._-]+/g)].flatMap((word) => [word[0], name.slice(word.index)])),
                ]),
        },
        searchOptions: {
            // A stack trace names the package of an exception, and the manual does not.
            tokenize: (query) => query.replace(/\b(?:[a-z]+\.){2,}(?=[A-Z])/g, "").match(/\w+(?:[.-]\w+)*/g) ?? [],
            prefix: (_term, index, terms) => index === terms.length - 1,
            fuzzy: (term) => (term.length > 5 ? 1 : false),
            boostDocument: (id: string) => (/^\/(CHANGELOG|CONTRIBUTING|docs\/internals)/.test(id) ? 0.4 : 1),
        },
    },
};
