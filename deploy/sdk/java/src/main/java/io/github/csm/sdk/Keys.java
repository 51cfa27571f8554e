package io.github.csm.sdk;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;

/** Makes P-384 keys and their requests, and reads them from PEM. The JDK has no API for requests, and only a preview for PEM. */
final class Keys {
  private static final int SEQUENCE = 0x30;
  private static final int BIT_STRING = 0x03;
  private static final byte[] VERSION = HexFormat.of().parseHex("020100");
  private static final byte[] NO_ATTRIBUTES = HexFormat.of().parseHex("a000");
  private static final byte[] ECDSA_WITH_SHA384 = HexFormat.of().parseHex("300a06082a8648ce3d040303");

  private Keys() {}

  static KeyPair generate() throws GeneralSecurityException {
    var generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec("secp384r1"));
    return generator.generateKeyPair();
  }

  /** Returns a request without names (RFC 2986) as base64. */
  static String request(KeyPair key) throws GeneralSecurityException {
    var info = der(SEQUENCE, VERSION, der(SEQUENCE), key.getPublic().getEncoded(), NO_ATTRIBUTES);
    var signer = Signature.getInstance("SHA384withECDSA");
    signer.initSign(key.getPrivate());
    signer.update(info);
    return Base64.getEncoder().encodeToString(der(SEQUENCE, info, ECDSA_WITH_SHA384, der(BIT_STRING, new byte[1], signer.sign())));
  }

  static String pem(PrivateKey key) {
    var text = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(key.getEncoded());
    return "-----BEGIN PRIVATE KEY-----\n" + text + "\n-----END PRIVATE KEY-----\n";
  }

  static KeyStore.PrivateKeyEntry read(String pem) throws GeneralSecurityException {
    var keys = blocks(pem, "PRIVATE KEY");
    var chain = new ArrayList<Certificate>();
    for (var der : blocks(pem, "CERTIFICATE")) {
      chain.add(CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(der)));
    }
    if (keys.size() != 1 || chain.isEmpty()) {
      throw new GeneralSecurityException("the file does not hold one key and its certificates");
    }
    var key = KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(keys.getFirst()));
    return new KeyStore.PrivateKeyEntry(key, chain.toArray(Certificate[]::new));
  }

  private static List<byte[]> blocks(String pem, String type) {
    var block = Pattern.compile("-----BEGIN " + type + "-----([^-]+)-----END " + type + "-----");
    return block.matcher(pem).results().map(match -> Base64.getMimeDecoder().decode(match.group(1))).toList();
  }

  /** Encodes one DER element of less than 64 KiB. */
  private static byte[] der(int tag, byte[]... parts) {
    var content = new ByteArrayOutputStream();
    for (var part : parts) {
      content.writeBytes(part);
    }
    var element = new ByteArrayOutputStream();
    element.write(tag);
    if (content.size() > 0xff) {
      element.write(0x82);
      element.write(content.size() >> 8);
    } else if (content.size() > 0x7f) {
      element.write(0x81);
    }
    element.write(content.size());
    element.writeBytes(content.toByteArray());
    return element.toByteArray();
  }
}
