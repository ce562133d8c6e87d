// The page's side of backend/server.ts. A login lasts as long as its tab, so two tabs can be two users.

export interface Login {
  user: string;
  device: string;
  gateways: string[];
  session: string;
}

async function post<T>(path: string, fields: Record<string, string>): Promise<T> {
  const response = await fetch(path, { method: "POST", body: new URLSearchParams(fields) });
  if (!response.ok) throw new Error(await response.text());
  return (await response.json()) as T;
}

export async function logIn(fields: Record<string, string>): Promise<void> {
  sessionStorage.setItem("login", JSON.stringify(await post<Login>("login", fields)));
  location.reload();
}

export function currentLogin(): Login | null {
  return JSON.parse(sessionStorage.getItem("login") ?? "null") as Login | null;
}

export function forgetLogin(): void {
  sessionStorage.clear();
  location.reload();
}

export async function fetchToken({ session }: Login): Promise<string> {
  return (await post<{ token: string }>("token", { session })).token;
}
