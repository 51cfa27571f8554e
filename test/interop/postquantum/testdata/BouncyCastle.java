import java.io.File;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.*;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.*;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.*;
import org.bouncycastle.cert.*;
import org.bouncycastle.cert.jcajce.*;
import org.bouncycastle.jcajce.interfaces.MLDSAPrivateKey;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.ContentVerifierProvider;
import org.bouncycastle.operator.jcajce.*;
import org.bouncycastle.pkcs.PKCS10CertificationRequest;
import org.bouncycastle.pkcs.jcajce.JcaPKCS10CertificationRequestBuilder;

/** Bouncy Castle as a peer: `check DIR` verifies what list.txt names, `make DIR ALGORITHM...` writes certificates, keys, requests and lists. */
public class BouncyCastle {
    static Path dir;

    public static void main(String[] args) throws Exception {
        Security.addProvider(new BouncyCastleProvider());
        dir = Path.of(args[1]);
        if (args[0].equals("make")) {
            for (String algorithm : Arrays.copyOfRange(args, 2, args.length)) make(algorithm);
            hybrid("hybrid", false);
            hybrid("critical", true);
            return;
        }
        for (String line : Files.readAllLines(dir.resolve("list.txt"))) {
            String[] w = line.split(" ");
            if (!check(w)) throw new Exception("not verified: " + line);
            System.out.println(line);
        }
    }

    static byte[] read(String name) throws Exception { return Files.readAllBytes(dir.resolve(name)); }

    static ContentVerifierProvider by(SubjectPublicKeyInfo key) throws Exception {
        return new JcaContentVerifierProviderBuilder().setProvider("BC").build(key);
    }

    static boolean check(String[] w) throws Exception {
        switch (w[0]) {
            case "certificate": return new X509CertificateHolder(read(w[1])).isSignatureValid(by(new X509CertificateHolder(read(w[2])).getSubjectPublicKeyInfo()));
            case "revocation": return new X509CRLHolder(read(w[1])).isSignatureValid(by(new X509CertificateHolder(read(w[2])).getSubjectPublicKeyInfo()));
            case "second": return new X509CertificateHolder(read(w[1])).isAlternativeSignatureValid(by(alternative(w[2])));
            case "second-revocation": return new X509CRLHolder(read(w[1])).isAlternativeSignatureValid(by(alternative(w[2])));
            case "request": {
                PKCS10CertificationRequest r = new PKCS10CertificationRequest(read(w[1]));
                return r.isSignatureValid(by(r.getSubjectPublicKeyInfo()));
            }
            case "key": case "whole": case "both": {
                SubjectPublicKeyInfo known = new X509CertificateHolder(read(w[2])).getSubjectPublicKeyInfo();
                PrivateKeyInfo info = PrivateKeyInfo.getInstance(read(w[1]));
                KeyFactory.getInstance(info.getPrivateKeyAlgorithm().getAlgorithm().getId(), "BC").generatePrivate(new PKCS8EncodedKeySpec(read(w[1])));
                return info.getPrivateKeyAlgorithm().equals(known.getAlgorithm());
            }
        }
        throw new Exception("unknown: " + w[0]);
    }

    static SubjectPublicKeyInfo alternative(String issuer) throws Exception {
        return SubjectPublicKeyInfo.getInstance(new X509CertificateHolder(read(issuer)).getExtensions().getExtensionParsedValue(Extension.subjectAltPublicKeyInfo));
    }

    static final Date from = new Date(System.currentTimeMillis() - 3600_000), until = new Date(System.currentTimeMillis() + 86400_000L * 30);

    static JcaX509v3CertificateBuilder certificate(String name, PublicKey key) {
        X500Name subject = new X500Name("CN=" + name);
        return new JcaX509v3CertificateBuilder(subject, BigInteger.valueOf(7), from, until, subject, key);
    }

    static void make(String algorithm) throws Exception {
        KeyPairGenerator g = KeyPairGenerator.getInstance(algorithm, "BC");
        KeyPair pair = g.generateKeyPair();
        ContentSigner signer = new JcaContentSignerBuilder(algorithm).setProvider("BC").build(pair.getPrivate());
        X500Name subject = new X500Name("CN=" + algorithm);
        Files.write(dir.resolve(algorithm + ".crt"), certificate(algorithm, pair.getPublic()).build(signer).getEncoded());
        Files.write(dir.resolve(algorithm + ".key"), pair.getPrivate().getEncoded());
        if (pair.getPrivate() instanceof MLDSAPrivateKey) {
            MLDSAPrivateKey key = (MLDSAPrivateKey) pair.getPrivate();
            Files.write(dir.resolve(algorithm + ".seed.key"), key.getPrivateKey(true).getEncoded());
            Files.write(dir.resolve(algorithm + ".whole.key"), key.getPrivateKey(false).getEncoded());
        }
        Files.write(dir.resolve(algorithm + ".csr"), new JcaPKCS10CertificationRequestBuilder(subject, pair.getPublic()).build(signer).getEncoded());
        X509v2CRLBuilder list = new X509v2CRLBuilder(subject, from);
        list.setNextUpdate(until);
        list.addCRLEntry(BigInteger.TEN, from, 1);
        Files.write(dir.resolve(algorithm + ".crl"), list.build(signer).getEncoded());
    }

    /** A hybrid certificate; some CAs mark its extensions as critical. */
    static void hybrid(String name, boolean critical) throws Exception {
        KeyPairGenerator g = KeyPairGenerator.getInstance("EC", "BC");
        g.initialize(384);
        KeyPair first = g.generateKeyPair(), other = KeyPairGenerator.getInstance("ML-DSA-87", "BC").generateKeyPair();
        JcaX509v3CertificateBuilder b = certificate(name, first.getPublic());
        b.addExtension(Extension.subjectAltPublicKeyInfo, critical, SubjectPublicKeyInfo.getInstance(other.getPublic().getEncoded()));
        ContentSigner classical = new JcaContentSignerBuilder("SHA384withECDSA").setProvider("BC").build(first.getPrivate());
        ContentSigner alternative = new JcaContentSignerBuilder("ML-DSA-87").setProvider("BC").build(other.getPrivate());
        Files.write(dir.resolve(name + ".second"), b.build(classical, critical, alternative).getEncoded());
    }
}
