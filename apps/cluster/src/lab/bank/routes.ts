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
    await answered(bank.transfer(parsed<Transfer>(body), { timeoutMs: timeoutMsOf(query) }));
    return {};
  });
  server.post<BankRoute>("/bank/sum", async ({ body, query }) => ({
    cents: await answered(bank.sum(parsed<string[]>(body), { timeoutMs: timeoutMsOf(query) })),
  }));
  server.post<BankRoute>("/bank/account", async ({ body }) => {
    const { name, transfers } = parsed<{ name: string; transfers: string[] }>(body);
    return answered(bank.account(name, transfers));
  });
  server.get<{ Querystring: { last?: string } }>("/bank/steps", ({ query: { last } }) =>
    bank.steps.slice(-(Number(last) || bank.steps.length)),
  );
}
