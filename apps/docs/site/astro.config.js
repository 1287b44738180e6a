// Starlight's settings. src/build.ts runs Astro, after it has written the menu and the pages to a folder for this build.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import starlight from "@astrojs/starlight";
import { defineConfig, passthroughImageService } from "astro/config";

const folder = process.env.COTERIE_DOCS_BUILD;
const { base, repository, sidebar } = JSON.parse(readFileSync(join(folder, "settings.json"), "utf8"));

export default defineConfig({
  base,
  srcDir: "site",
  outDir: join(folder, "site"),
  cacheDir: join(folder, "cache"),
  trailingSlash: "always",
  image: { service: passthroughImageService() },
  markdown: { syntaxHighlight: false },
  integrations: [
    starlight({
      title: "Coterie",
      logo: { src: "./site/icon.svg" },
      social: repository ? [{ icon: "github", label: "Source code", href: repository }] : [],
      sidebar,
      pagefind: { ranking: { metaWeights: { title: 5, names: 10, keywords: 2 } } },
      customCss: ["./site/style.css"],
      routeMiddleware: "./site/short-menu.js",
      head: [{ tag: "script", attrs: { type: "module" }, content: readFileSync("site/page.js", "utf8") }],
      // src/markdown.ts highlights the code.
      expressiveCode: false,
    }),
  ],
});
