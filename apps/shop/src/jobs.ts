// The web process and the worker share these definitions, so the compiler checks both sides.
import { defineTask } from "@coterie/cluster";
import { z } from "zod";

export const sendMail = defineTask("mail", {
  input: z.object({ to: z.email(), text: z.string() }),
  attemptsMax: 10,
});

/** Its output is a CSV file of all sales. An output may have 256 KiB, so a larger shop would upload the file. */
export const exportSales = defineTask<null, string>("export", { concurrencyMax: 1 });

/** Sends the sales of the previous day to the owner. */
export const reportSales = defineTask<null, void>("report");
