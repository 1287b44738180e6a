// The checks of @coterie/options, with this package's error.
import { refuseAsync as refuseAsyncWith, syncResult as syncResultWith } from "@coterie/options";
import { InvalidArgumentError } from "./errors.ts";

export function refuseAsync(name: string, callback: unknown): void {
  refuseAsyncWith(name, callback, InvalidArgumentError);
}

export function syncResult<Result>(name: string, result: Result): Result {
  return syncResultWith(name, result, InvalidArgumentError);
}
