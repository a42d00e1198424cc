import js from "@eslint/js";
import { defineConfig, globalIgnores } from "eslint/config";
import globals from "globals";
import ts from "typescript-eslint";

// The script "check" lints the coordinator's console from the root of the repository.
const CONSOLE = "coordinator/src/main/resources/console/*.js";

export default defineConfig(
    globalIgnores(["dist", "build", "test/generated"]),
    js.configs.recommended,
    ts.configs.recommended,
    { rules: { "max-lines": ["error", 500] } },
    {
        files: ["src/**/*.ts"],
        extends: [ts.configs.recommendedTypeChecked],
        languageOptions: { parserOptions: { projectService: true } },
    },
    { ignores: [CONSOLE], languageOptions: { globals: { process: "readonly", console: "readonly" } } },
    { files: [CONSOLE], languageOptions: { globals: globals.browser } },
);
