import type { Handler } from "../../src/http/serve.ts";

type Fields = readonly (readonly [string, string])[];

const entities: Record<string, string> = { amp: "&", lt: "<", gt: ">", quot: '"', "#39": "'" };
const decoded = (text: string): string =>
  text.replaceAll(/&(amp|lt|gt|quot|#39);/g, (_, name) => entities[name]!);
const textOf = (html: string): string =>
  decoded(
    html
      .replaceAll(/<[^>]*>/g, " ")
      .replaceAll(/\s+/g, " ")
      .trim(),
  );

function attributesOf(tag: string): Record<string, string> {
  return Object.fromEntries(
    [...tag.matchAll(/([\w-]+)="([^"]*)"/g)].map(([, name, value]) => [name, decoded(value!)]),
  );
}

/** Uses a console like a browser without scripts. */
export class Visitor {
  html = "";
  status = 0;
  /** The latest form that was sent. */
  sent: { readonly address: string; readonly fields: Fields } | undefined;
  readonly headers: Record<string, string>;
  readonly #console: Handler;

  constructor(panel: Handler, headers: Record<string, string> = {}) {
    this.#console = panel;
    this.headers = headers;
  }

  get text(): string {
    return textOf(this.html);
  }

  /** The text of each row. */
  get rows(): string[] {
    return [...this.html.matchAll(/<tr data-key.*?<\/tr>/gs)].map(([row]) => textOf(row));
  }

  get token(): string {
    return this.headers.cookie!.split("=")[1]!;
  }

  async go(address: string, fields?: Fields): Promise<this> {
    if (fields) this.sent = { address, fields };
    const post = fields && { method: "POST", body: new URLSearchParams(fields as [string, string][]) };
    const response = await this.#console.fetch(
      new Request(`http://host/any/path${address}`, { headers: this.headers, ...post }),
    );
    const cookie = response.headers.get("set-cookie");
    if (cookie !== null) this.headers.cookie = cookie.split(";")[0]!;
    if (response.status === 303) return this.go(response.headers.get("location")!);
    [this.status, this.html] = [response.status, await response.text()];
    return this;
  }

  open(panel = "", more: Record<string, string> = {}): Promise<this> {
    return this.go(`?${new URLSearchParams({ panel, ...more })}`);
  }

  follow(text: string): Promise<this> {
    const link = [...this.html.matchAll(/(<a [^>]*>)(.*?)<\/a>/gs)].find(
      ([, , inner]) => textOf(inner!) === text,
    );
    if (link === undefined) throw new Error(`There is no link ${text} in: ${this.text}`);
    return this.go(attributesOf(link[1]!).href!);
  }

  /** Presses the button with this label, after selecting rows by name and entering a value. */
  press(label: string, { select = [], value }: { select?: string[]; value?: string } = {}): Promise<this> {
    for (const [, form, content] of this.html.matchAll(/(<form method="post"[^>]*>)(.*?)<\/form>/gs)) {
      const button = [...content!.matchAll(/(<button[^>]*>)(.*?)<\/button>/gs)]
        .map(
          ([, tag, text]): Record<string, string> => ({ "aria-label": textOf(text!), ...attributesOf(tag!) }),
        )
        .find((one) => one["aria-label"] === label);
      if (button === undefined) continue;
      const inputs = [...content!.matchAll(/<input[^>]*>/g)]
        .map(([tag]) => attributesOf(tag))
        .filter(
          (one) => one.type === "hidden" || select.some((name) => one["aria-label"] === `Select ${name}`),
        );
      const all = [...inputs, button, { name: "value", value }];
      const fields = all.flatMap((one) =>
        one.name && one.value !== undefined ? [[one.name, one.value] as const] : [],
      );
      return this.go(attributesOf(form!).action!, fields);
    }
    throw new Error(`There is no button ${label} in: ${this.text}`);
  }
}

/** Continues a search until it is finished. */
export async function finished(visit: Promise<Visitor>): Promise<Visitor> {
  const user = await visit;
  while (user.text.includes("The search is not finished")) await user.follow("Continue the search");
  return user;
}
