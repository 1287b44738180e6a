import { hash } from "node:crypto";
import { type Signatures, textOfVote } from "../src/core/signatures.ts";
import type { Vote } from "../src/gen/bft.ts";

/** Fast signatures without security: a thousand simulated worlds create millions of them. */
export class FakeSignatures implements Signatures {
  readonly publicKey: string;

  constructor(id: string) {
    this.publicKey = FakeSignatures.keyOf(id);
  }

  static keyOf(id: string): string {
    return hash("sha256", id, "base64url");
  }

  hash(bytes: Uint8Array): string {
    return hash("md5", bytes, "base64url");
  }

  sign(text: string): Uint8Array {
    return hash("md5", `${this.publicKey} ${text}`, "buffer");
  }

  verify(publicKey: string, text: string, signature: Uint8Array): boolean {
    return hash("md5", `${publicKey} ${text}`, "buffer").equals(signature);
  }
}

/** Signatures of a Byzantine member, which can sign any vote with its own key. */
export class ByzantineSignatures extends FakeSignatures {
  #chain = "";

  override sign(text: string): Uint8Array {
    this.#chain = text.slice(0, text.search(/\/(vote|batch)\//));
    return super.sign(text);
  }

  resign(vote: Vote): Vote {
    return { ...vote, signature: super.sign(textOfVote(this.#chain, vote)) };
  }
}
