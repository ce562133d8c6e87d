import js from "@eslint/js";
import { defineConfig } from "eslint/config";
import globals from "globals";
import typescript from "typescript-eslint";

// Paths start at the repository's root, where `npm run lint` runs eslint.
export default defineConfig(
  { ignores: ["build*/", "**/.*/", "**/dist/", "**/gen/"] },
  js.configs.recommended,
  {
    languageOptions: { globals: { ...globals.browser, ...globals.node } },
    rules: {
      "no-restricted-syntax": ["error", {
        selector: "[name=/^(innerHTML|outerHTML|insertAdjacentHTML|dangerouslySetInnerHTML)$/]",
        message: "Users' text must stay text: build elements instead of parsing HTML.",
      }],
    },
  },
  {
    files: ["**/*.ts", "**/*.tsx", "node/console/*.js"],
    extends: [typescript.configs.recommendedTypeChecked],
    languageOptions: { parserOptions: { project: "bindings/tsconfig.json", tsconfigRootDir: process.cwd() } },
  },
);
