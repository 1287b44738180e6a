import { defineTask } from "@coterie/cluster";

export const email = defineTask<{ to: string }, string>("email", { attemptsMax: 5 });
