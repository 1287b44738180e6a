CREATE TABLE "coterie_outbox" (
  id INTEGER PRIMARY KEY AUTOINCREMENT,
  uid TEXT NOT NULL DEFAULT (lower(hex(randomblob(16)))),
  kind TEXT NOT NULL,
  queue TEXT NOT NULL,
  key TEXT,
  priority BIGINT NOT NULL DEFAULT 0,
  delay_ms DOUBLE PRECISION NOT NULL DEFAULT 0,
  ttl_ms DOUBLE PRECISION,
  body BLOB NOT NULL,
  created_at BIGINT NOT NULL DEFAULT (CAST(round((julianday('now') - 2440587.5) * 86400000) AS INTEGER)),
  attempts BIGINT NOT NULL DEFAULT 0,
  tried_at BIGINT,
  held_until BIGINT NOT NULL DEFAULT 0,
  failed_at BIGINT,
  error TEXT
);
CREATE INDEX "coterie_outbox_held" ON "coterie_outbox" (held_until);
INSERT INTO coterie_outbox VALUES (1, '6e725cbcd6b0aa3254d4e16e9f42829d', 'message', 'mails', 'ada', 1, 0.0, NULL, X'11020702746F0703616461070261740C0000000000001440', 1798227799619, 0, NULL, 0, NULL, NULL);
INSERT INTO coterie_outbox VALUES (2, '717498ca4e2ef45bf81e59479feae6e5', 'task', 'greet', NULL, 0, 0.0, NULL, X'0703416461', 1798227799619, 0, NULL, 0, NULL, NULL);
