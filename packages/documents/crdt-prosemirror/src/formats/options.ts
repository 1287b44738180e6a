/** Something that a conversion could not express. Text inside it is kept. */
export interface Loss {
  /** `element` is an HTML element. `unsafe` is a URL, attribute or element that could run code. */
  readonly kind: "node" | "mark" | "attribute" | "element" | "unsafe";
  readonly name: string;
  readonly message: string;
}

/** Options of all conversions. */
export interface FormatOptions {
  /** Called once for each kind and name that the conversion loses. Throw to reject the conversion. Default: a warning. */
  readonly onLoss?: ((loss: Loss) => void) | undefined;
  /** URL schemes that links and images may have, in addition to http, https, ftp, mailto, sms and tel. */
  readonly schemes?: readonly string[] | undefined;
}

const schemes = ["http", "https", "ftp", "mailto", "sms", "tel"];
/** Documents choose the names, so their number and length need limits. */
const lossesMax = 100;
const nameLengthMax = 100;

/** The options of one conversion, and what it has lost so far. */
export class Conversion {
  readonly #options: FormatOptions;
  readonly #losses: Map<string, Loss> = new Map();

  constructor(options: FormatOptions) {
    this.#options = options;
  }

  /** `why` continues a sentence that begins with the name. */
  lose(kind: Loss["kind"], fullName: string, why: string): void {
    const name = fullName.slice(0, nameLengthMax);
    const key = `${kind} ${name}`;
    if (this.#losses.size < lossesMax && !this.#losses.has(key))
      this.#losses.set(key, { kind, name, message: `${JSON.stringify(name)} ${why}.` });
  }

  /** Whether a URL is relative or has an allowed scheme. Records a loss if not. */
  allowsUrl(url: string, isImage = false): boolean {
    // Browsers ignore white space and control characters in a scheme.
    const plain = url.replace(/[\p{Cc} ]/gu, "").toLowerCase();
    const scheme = /^([a-z][a-z\d+.-]*):/.exec(plain)?.[1];
    if (scheme === undefined || schemes.includes(scheme) || this.#options.schemes?.includes(scheme))
      return true;
    if (isImage && plain.startsWith("data:image/")) return true;
    this.lose("unsafe", `${scheme}:`, "is not an allowed URL scheme, so the URL was removed");
    return false;
  }

  /** Reports the losses, and returns the result. */
  finish<Result>(call: string, result: Result): Result {
    const losses = [...this.#losses.values()];
    const { onLoss } = this.#options;
    if (onLoss) for (const loss of losses) onLoss(loss);
    else if (losses.length > 0) {
      const messages = losses.map(({ message }) => message).join(" ");
      console.warn(`${call}: ${messages} Pass onLoss to handle this in your program.`);
    }
    return result;
  }
}
