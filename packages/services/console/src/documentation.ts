import { readFileSync } from "node:fs";
import { type Html, html } from "./html.ts";

/** The address that a release has written to this package's manifest. A build from a clone has none. */
function homepage(): string | undefined {
  try {
    const manifest = JSON.parse(readFileSync(new URL("../package.json", import.meta.url), "utf8"));
    // In an application's bundle, the path may lead to another manifest.
    return manifest.name === "@coterie/console" ? manifest.homepage : undefined;
  } catch {
    return undefined;
  }
}

let address: string | undefined;

/** The package's page on the web, or else a page of the console that says where the documentation is. */
export function documentationAddress(): string {
  address ??= homepage() ?? "?help";
  return address;
}

export function renderHelp(): Html {
  return html`<section class="card"><h2>Documentation</h2>
<p>Run <code>npm run docs</code> in a clone of Coterie's repository. It serves the guides, the error codes and the API
reference on your machine, and prints their address.</p>
<p>The console's own manual is also installed with its package: see <code>README.md</code> and the <code>docs</code> folder.</p>
</section>`;
}
