import java.io.FileInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.*;
import java.security.cert.*;
import java.security.cert.Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.*;

/** The JDK's own providers as a peer: `Jvm DIR BEGINNING...` verifies the lines of list.txt that begin so. */
public class Jvm {
    public static void main(String[] args) throws Exception {
        Path dir = Path.of(args[0]);
        List<String> beginnings = Arrays.asList(args).subList(1, args.length);
        CertificateFactory f = CertificateFactory.getInstance("X.509");
        int checked = 0;
        for (String line : Files.readAllLines(dir.resolve("list.txt"))) {
            String[] w = line.split(" ");
            if (beginnings.stream().noneMatch(line::startsWith)) continue;
            try (FileInputStream in = new FileInputStream(dir.resolve(w[1]).toFile()); FileInputStream above = new FileInputStream(dir.resolve(w[2]).toFile())) {
                X509Certificate issuer = (X509Certificate) f.generateCertificate(above);
                switch (w[0]) {
                    case "certificate": {
                        Certificate c = f.generateCertificate(in);
                        c.verify(issuer.getPublicKey());
                        KeyFactory.getInstance(c.getPublicKey().getAlgorithm());
                        break;
                    }
                    case "revocation": ((X509CRL) f.generateCRL(in)).verify(issuer.getPublicKey()); break;
                    case "second": { // what Cassandra's JVM does with a hybrid certificate
                        PKIXParameters p = new PKIXParameters(Set.of(new TrustAnchor(issuer, null)));
                        p.setRevocationEnabled(false);
                        CertPathValidator.getInstance("PKIX").validate(f.generateCertPath(List.of(f.generateCertificate(in))), p);
                        break;
                    }
                    case "whole": {
                        PrivateKey k = KeyFactory.getInstance(issuer.getPublicKey().getAlgorithm()).generatePrivate(new PKCS8EncodedKeySpec(in.readAllBytes()));
                        Signature s = Signature.getInstance(issuer.getPublicKey().getAlgorithm());
                        s.initSign(k);
                        s.update(new byte[9]);
                        byte[] signature = s.sign();
                        s.initVerify(issuer.getPublicKey());
                        s.update(new byte[9]);
                        if (!s.verify(signature)) throw new Exception("the key is another one");
                        break;
                    }
                }
            } catch (Exception e) {
                throw new Exception("not verified: " + line, e);
            }
            checked++;
        }
        System.out.println(checked);
        if (checked == 0) throw new Exception("nothing to verify");
    }
}
