import type { ServerResponse } from 'node:http';
import { Body, Controller, Headers, Inject, Module, Post, Res } from '@nestjs/common';
import type { DynamicModule, OnApplicationShutdown, OnModuleInit } from '@nestjs/common';
import type { Servers } from './servers';
import { createWorker } from './setup';

type Temporal = Awaited<ReturnType<typeof createWorker>>;

@Controller('seats')
class SeatsController {
  constructor(@Inject('temporal') private readonly temporal: Temporal) {}

  @Post()
  async book(
    @Headers('idempotency-key') key: string | undefined,
    @Body() body: { isApproved: boolean },
    @Res() res: ServerResponse,
  ): Promise<void> {
    const response = await this.temporal.seats.submit(
      { tenant: 'me', key, route: '/seats', body, waitSeconds: 60 },
      (id) => ({ id, isApproved: body.isApproved }),
    );
    res.writeHead(response.status, response.headers).end(response.body);
  }
}

@Module({ controllers: [SeatsController] })
export class AppModule implements OnModuleInit, OnApplicationShutdown {
  private running?: Promise<void>;

  constructor(@Inject('temporal') private readonly temporal: Temporal) {}

  static on(servers: Servers): DynamicModule {
    return {
      module: AppModule,
      providers: [{ provide: 'temporal', useFactory: () => createWorker(servers) }],
    };
  }

  onModuleInit(): void {
    this.running = this.temporal.worker.run();
  }

  async onApplicationShutdown(): Promise<void> {
    this.temporal.worker.shutdown();
    await this.running;
  }
}
