import { OptionError } from "@coterie/host";
import { parseExactJson } from "@coterie/options";
import { decodeBody, Problem, timeoutMsOf } from "@coterie/service-kit/internal/http-api";
import type { FastifyInstance } from "fastify";
import { StoreUnavailableError } from "../../errors.ts";
import type { Bank } from "./bank.ts";
import type { Transfer } from "./transfers.ts";

interface BankRoute {
  Querystring: { timeoutMs?: string };
  Body: Buffer | undefined;
}

function parsed<Question>(body: Buffer | undefined): Question {
  try {
    return parseExactJson(decodeBody(body ?? new Uint8Array())) as Question;
  } catch (error) {
    throw new Problem(
      400,
      "MALFORMED_JSON",
      error instanceof OptionError ? error.message : "The body is not valid JSON.",
    );
  }
}

const isText = (value: unknown): value is string => typeof value === "string" && value !== "";

/** Every member applies a transfer, so an invalid one must not reach the log. */
function transferOf(body: Buffer | undefined): Transfer {
  const { id, from, to, cents } = parsed<Partial<Transfer> | null>(body) ?? {};
  if (isText(id) && isText(from) && isText(to) && from !== to && Number.isSafeInteger(cents))
    return { id, from, to, cents: cents! };
  throw new Problem(
    400,
    "INVALID_TRANSFER",
    "A transfer needs an id, two different accounts in from and to, and whole cents.",
  );
}

/** Reports every error as temporary, because clients can repeat a transfer safely. */
async function answered<Answer>(answer: Promise<Answer>): Promise<Answer> {
  try {
    return await answer;
  } catch (error) {
    throw new StoreUnavailableError((error as Error).message, true, { cause: error });
  }
}

/** Adds the bank's routes, for `--scenario bank` and the page. Without a supervisor, a node has them only with `--bank`. */
export function bankRoutes(server: FastifyInstance, bank: Bank): void {
  server.post<BankRoute>("/bank/transfer", async ({ body, query }) => {
    await answered(bank.transfer(transferOf(body), { timeoutMs: timeoutMsOf(query) }));
    return {};
  });
  server.post<BankRoute>("/bank/sum", async ({ query }) => ({
    cents: await answered(bank.sum({ timeoutMs: timeoutMsOf(query) })),
  }));
  server.post<BankRoute>("/bank/account", async ({ body }) => {
    const { name, transfers } = parsed<{ name: string; transfers: string[] } | null>(body) ?? {};
    if (!isText(name) || !Array.isArray(transfers) || !transfers.every(isText))
      throw new Problem(
        400,
        "INVALID_ACCOUNT",
        "The body needs an account's name, and a list of ids in transfers.",
      );
    return answered(bank.account(name, transfers));
  });
  server.get<{ Querystring: { last?: string } }>("/bank/steps", ({ query: { last } }) =>
    bank.steps.slice(-(Number(last) || bank.steps.length)),
  );
}
