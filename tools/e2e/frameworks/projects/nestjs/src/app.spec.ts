import { type Client, openCluster } from "@coterie/cluster";
import { Test } from "@nestjs/testing";
import { AppModule, EmailsController } from "./app.module";
import { COTERIE } from "./coterie.module";
import { email } from "./email";
import { WorkerModule } from "./worker.module";

test("an email is sent", async () => {
  const module = await Test.createTestingModule({ imports: [AppModule, WorkerModule] })
    .overrideProvider(COTERIE)
    .useFactory({ factory: () => openCluster({ inMemory: true }) })
    .compile();
  await module.init();
  try {
    const { id } = await module.get(EmailsController).send({ to: "ada@example.com" });
    const tasks = await module.get<Client>(COTERIE).tasks();
    expect(await tasks.result(email, id)).toBe("Sent to ada@example.com");
  } finally {
    await module.close();
  }
}, 30_000);
