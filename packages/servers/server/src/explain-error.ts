const advice: Readonly<Record<string, string>> = {
  ENOENT: "does not exist: check the spelling, and the folder that this was started in",
  EISDIR: "is a folder: give a file",
  ENOTDIR: "is below a file: give a folder",
  EEXIST: "is a file: give a folder, or an unused name",
  EACCES: "is not accessible to this user: change its owner or its permissions",
  EPERM: "is not accessible to this user: change its owner or its permissions",
  EROFS: "cannot be written: the file system is read-only",
  ENOSPC: "cannot grow: the disk is full",
  EMFILE: "cannot be opened: this process has too many files open (ulimit -n)",
};

/** Returns an error's message. For a system error about a path, returns the path and what to do. */
export function explainError(error: Error): string {
  const { code = "", path = "the path" } = error as NodeJS.ErrnoException;
  if (Object.hasOwn(advice, code)) return `${path} ${advice[code]}.`;
  const { cause, message } = error;
  if (!(cause instanceof Error)) return message;
  // An error that wraps another error usually quotes the other error's message. The explanation replaces the quoted message.
  const explained = explainError(cause);
  if (explained === cause.message || message.includes(explained)) return message;
  const at = message.indexOf(cause.message);
  if (at < 0) return `${message} ${explained}`;
  const rest = message.slice(at + cause.message.length);
  // The sentence may continue after the quoted message.
  return message.slice(0, at) + (rest === "" ? explained : explained.replace(/\.$/, "")) + rest;
}
