import js from "@eslint/js";
import { defineConfig, globalIgnores } from "eslint/config";
import ts from "typescript-eslint";

export default defineConfig(globalIgnores(["target", ".vitepress/.temp"]), js.configs.recommended, ts.configs.strict, {
    rules: { "max-lines": ["error", 500] },
});
