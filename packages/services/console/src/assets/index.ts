import { createHash } from "node:crypto";
import { script } from "../gen/script.ts";
import type { Answer } from "../http/answer.ts";
import { chartStyle } from "./chart-style.ts";
import { detailStyle } from "./detail-style.ts";
import { style as baseStyle } from "./style.ts";

const style = [baseStyle, detailStyle, chartStyle].join("");

const icon = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32">
<path d="M16 6 27 14.5 22.8 27H9.2L5 14.5Z" fill="none" stroke="#8b95a5" stroke-width="2"/>
<g fill="#8b95a5"><circle cx="27" cy="14.5" r="3"/><circle cx="22.8" cy="27" r="3"/><circle cx="9.2" cy="27" r="3"/><circle cx="5" cy="14.5" r="3"/></g>
<circle cx="16" cy="6" r="5" fill="#2f7fc1"/></svg>`;

// The assets are strings and not files, so that they survive when the program is bundled.
const assets = {
  style: ["text/css", style],
  script: ["text/javascript", script],
  icon: ["image/svg+xml", icon],
} as const;

let version: string | undefined;

/** The address changes with the content, so browsers can keep an asset. */
export function assetAddress(name: "style" | "script" | "icon"): string {
  version ??= createHash("sha256").update(`${style}${script}${icon}`).digest("hex").slice(0, 10);
  return `?asset=${name}&v=${version}`;
}

export function assetNamed(name: string | null): Answer | undefined {
  if (name === null || !Object.hasOwn(assets, name)) return undefined;
  const [type, body] = assets[name as keyof typeof assets];
  const headers = {
    "content-type": `${type}; charset=utf-8`,
    "cache-control": "private, max-age=3600",
    "x-content-type-options": "nosniff",
  };
  return { status: 200, body, headers };
}
