// The controller sends and expects the JSON forms of WebAuthn Level 3.

export function createCredential(options: unknown) {
  return ask(() =>
    navigator.credentials.create({
      publicKey: PublicKeyCredential.parseCreationOptionsFromJSON(options as PublicKeyCredentialCreationOptionsJSON),
    }),
  )
}

export function signChallenge(options: unknown) {
  return ask(() =>
    navigator.credentials.get({
      publicKey: PublicKeyCredential.parseRequestOptionsFromJSON(options as PublicKeyCredentialRequestOptionsJSON),
    }),
  )
}

async function ask(browser: () => Promise<Credential | null>) {
  try {
    return ((await browser()) as PublicKeyCredential).toJSON() as object as Record<string, unknown>
  } catch (cause) {
    const detail = cause instanceof Error ? cause.message : String(cause)
    throw new Error(
      `The browser did not use the security key. It needs a host name and a certificate that it trusts. ${detail}`,
      { cause },
    )
  }
}
