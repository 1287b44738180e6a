import { textOfVote } from "../core/signatures.ts";
import { contradict, type Evidence } from "../core/votes/evidence.ts";
import { Ed25519Signatures, isSignedBy } from "../node/keys.ts";

/** An action of an account's owner. Amounts are positive integers. */
export type OrderAction =
  | { readonly do: "pay"; readonly to: string; readonly amount: number }
  /** Stakes an amount on a node, which gains the same amount of voting power. */
  | { readonly do: "bond"; readonly id: string; readonly amount: number }
  /** Withdraws a stake. It can still be slashed during the unbonding period. */
  | { readonly do: "unbond"; readonly amount: number };

/** A signed action of the owner of account `from`, a public key. `number` counts the account's orders from 1. */
export interface Order {
  readonly from: string;
  readonly number: number;
  readonly wish: OrderAction;
  readonly signature: Uint8Array;
}

function textOf(chain: string, { from, number, wish }: Omit<Order, "signature">): string {
  const target = wish.do === "pay" ? wish.to : wish.do === "bond" ? wish.id : "";
  return `${chain}/order/${from}/${number}/${wish.do}/${target}/${wish.amount}`;
}

/** Signs an order for one chain. Throws `OptionError` if the key is invalid. */
export function signOrder(chain: string, privateKey: string, number: number, wish: OrderAction): Order {
  const signatures = new Ed25519Signatures(privateKey);
  const order = { from: signatures.publicKey, number, wish };
  return { ...order, signature: signatures.sign(textOf(chain, order)) };
}

export function isOrder(chain: string, order: Order): boolean {
  return isSignedBy(order.from, textOf(chain, order), order.signature);
}

/** Whether the evidence proves that the owner of this key has broken the rules on this chain. Needs no other information. */
export function verifyEvidence(chain: string, publicKey: string, { votes }: Evidence): boolean {
  const [one, other] = votes;
  return (
    contradict(one, other) &&
    votes.every((vote) => isSignedBy(publicKey, textOfVote(chain, vote), vote.signature))
  );
}
