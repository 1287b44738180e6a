/** An error with the status and the field `error` that RabbitMQ uses. */
export class HttpError extends Error {
  override readonly name = "HttpError";
  readonly status: number;
  readonly error: string;

  constructor(status: number, error: string, reason: string) {
    super(reason);
    this.status = status;
    this.error = error;
  }
}

export function badRequest(reason: string): never {
  throw new HttpError(400, "bad_request", reason);
}

export function notAuthorised(reason: string): never {
  throw new HttpError(401, "not_authorised", reason);
}

/** Clients such as Terraform's provider compare these words. */
export function notFound(): never {
  throw new HttpError(404, "Object Not Found", "Not Found");
}
