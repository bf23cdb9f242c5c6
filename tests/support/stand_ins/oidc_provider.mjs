// A real OpenID Connect provider on loopback: node oidc_provider.mjs PORT REDIRECT_URI PEOPLE.json
//
// The file maps each person's sub to their claims, and is read at every use. POST /rotate replaces the signing key,
// and ends all sessions.

import { generateKeyPairSync, randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import process from "node:process";

import Provider from "oidc-provider";

const [port, redirectURI, file] = process.argv.slice(2);
const issuer = `http://127.0.0.1:${port}`;
const LOGIN = '<!doctype html><title>Provider</title><form><input name="sub" aria-label="Who"></form>';

function withNewKey() {
  const key = generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ format: "jwk" });
  return new Provider(issuer, {
    clients: [{
      client_id: "chat",
      client_secret: "a secret+of/the%client",
      redirect_uris: [redirectURI],
      grant_types: ["authorization_code", "refresh_token"],
    }],
    // A token that is used twice ends its grant.
    rotateRefreshToken: true,
    jwks: { keys: [{ ...key, kid: randomUUID() }] },
    cookies: { keys: ["for this test"] },
    pkce: { required: () => true },
    claims: { profile: ["name", "preferred_username", "groups"], email: ["email", "email_verified"] },
    // Its own pages load fonts from the internet.
    features: { devInteractions: { enabled: false } },
    renderError: (context, out) => (context.body = out),
    findAccount(context, sub) {
      const claims = JSON.parse(readFileSync(file, "utf8"))[sub];
      return claims && { accountId: sub, claims: () => ({ sub, ...claims }) };
    },
    // Nobody is asked for consent.
    async loadExistingGrant({ oidc }) {
      const grant = new oidc.provider.Grant({ clientId: "chat", accountId: oidc.session.accountId });
      grant.addOIDCScope("openid profile email offline_access");
      await grant.save();
      return grant;
    },
  });
}

let provider = withNewKey();

createServer(async (request, response) => {
  const { pathname, searchParams } = new URL(request.url, issuer);
  if (pathname === "/rotate") {
    provider = withNewKey();
    response.end();
  } else if (!pathname.startsWith("/interaction/")) {
    provider.callback()(request, response);
  } else if ((await provider.interactionDetails(request, response)).prompt.name === "consent") {
    await provider.interactionFinished(request, response, { consent: {} });
  } else if (searchParams.has("sub")) {
    await provider.interactionFinished(request, response, { login: { accountId: searchParams.get("sub") } });
  } else {
    response.setHeader("Content-Type", "text/html").end(LOGIN);
  }
}).listen(Number(port), "127.0.0.1");
