// Shares one engine between any number of Devices, each with call ids of its own.

import type { DeviceEvent, Output, Request, Response, Settings } from "../protocol.js";
import type { Problem, Status } from "../types.js";
import { Engine, type EngineOutput, type Host } from "./engine.js";
import { LossCheck } from "./loss.js";

export interface Client {
  post: (output: Output) => void;
  /** From the client's ids to the engine's, for calls in flight and watches. */
  ids: Map<number, number>;
  lastId: number;
}

const RETURNS_STATUS = ["status", "connect", "flush"];

export class Hub {
  status?: Status;
  private readonly engine = new Engine((output) => this.route(output));
  private readonly clients = new Set<Client>();
  private readonly handlers = new Map<number, (output: Exclude<EngineOutput, DeviceEvent>) => void>();
  // From the moment between the start and the first client.
  private readonly early: DeviceEvent[] = [];
  private readonly loss: LossCheck;
  private lastId = 0;
  private tokenRequests = 0;

  constructor(private readonly settings: Settings) {
    this.loss = new LossCheck(settings.device, () => this.call("person"), () => this.publishStatus(this.clients));
  }

  open(host: Host): Promise<void> {
    return this.engine.open(host, this.settings);
  }

  attach(post: Client["post"]): Client {
    const client = { post, ids: new Map<number, number>(), lastId: 0 };
    this.clients.add(client);
    post({ event: "ready" });
    this.publishStatus([client]);
    for (const event of this.early.splice(0)) post(event);
    return client;
  }

  detach(client: Client): void {
    this.clients.delete(client);
    for (const id of client.ids.keys()) this.abort(client, id);
  }

  request(client: Client, request: Request): void {
    const { method, input } = request;
    client.lastId = request.id;
    if (method === "abort") return this.abort(client, input.call as number);
    if (method === "setLimit" || method === "moveTo") input.watch = client.ids.get(input.watch as number);
    const id = ++this.lastId;
    client.ids.set(request.id, id);
    this.handlers.set(id, (output) => {
      if (output.event === "list") return client.post({ ...output, watch: request.id });
      if (method === "watch" && !output.error) return;
      client.ids.delete(request.id);
      this.handlers.delete(id);
      void this.respond(client, method, { ...output, id: request.id });
    });
    this.engine.call({ ...request, id });
  }

  /** A call on nobody's behalf. */
  call(method: string, input = {}): Promise<Response> {
    const id = ++this.lastId;
    // Later, because the caller may be handling the engine's output.
    queueMicrotask(() => this.engine.call({ id, method, input }));
    return new Promise((resolve) => this.handlers.set(id, (output) => {
      this.handlers.delete(id);
      resolve(output as Response);
    }));
  }

  /** Without an error, the clients go on with the next worker. */
  close(error?: Problem): void {
    for (const { post, lastId } of this.clients) post(error ? { event: "failed", error } : { event: "retired", lastId });
    this.clients.clear();
    this.engine.close();
  }

  private abort(client: Client, clientId: number): void {
    const call = client.ids.get(clientId);
    if (call === undefined) return;
    client.ids.delete(clientId);
    this.handlers.delete(call);
    void this.call("abort", { call });
  }

  private async respond(client: Client, method: string, response: Response): Promise<void> {
    if (!response.error) {
      if (method === "connect" || method === "resetDevices") await this.loss.update();
      if (method === "connect") response.error = this.loss.problem;
      if (RETURNS_STATUS.includes(method)) response.result = this.loss.describe(response.result as Status);
    }
    if (this.clients.has(client)) client.post(response);
  }

  private route(output: EngineOutput): void {
    if (!output.event) return this.handlers.get(output.id)?.(output);
    if (output.event === "list") return this.handlers.get(output.watch)?.(output);
    if (output.event === "status") {
      const { state } = output.status;
      if ((state === "live" || state === "needsLink") && this.status?.state !== state) void this.loss.update();
      this.status = output.status;
      this.publishStatus(this.clients);
    } else if (this.clients.size === 0) {
      this.early.push(output);
    } else if (output.event === "token") {
      // In turn, as a tab may have nothing but an expired token.
      [...this.clients][this.tokenRequests++ % this.clients.size]!.post(output);
    } else {
      for (const { post } of this.clients) post(output);
    }
  }

  private publishStatus(clients: Iterable<Client>): void {
    if (!this.status) return;
    for (const { post } of clients) post({ event: "status", status: this.loss.describe(this.status) });
  }
}
