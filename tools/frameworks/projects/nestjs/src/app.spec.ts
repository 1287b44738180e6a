import { openCluster } from "@coterie/cluster";
import { Test } from "@nestjs/testing";
import { AppModule, EmailsController } from "./app.module";
import { COTERIE } from "./coterie.module";

test("an email is sent", async () => {
  const module = await Test.createTestingModule({ imports: [AppModule] })
    .overrideProvider(COTERIE)
    .useFactory({ factory: () => openCluster({ inMemory: true }) })
    .compile();
  await module.init();
  try {
    const result = await module.get(EmailsController).send({ to: "ada@example.com" });
    expect(result).toBe("Sent to ada@example.com");
  } finally {
    await module.close();
  }
}, 30_000);
