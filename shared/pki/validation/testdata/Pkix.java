import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CRL;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertStore;
import java.security.cert.CertificateFactory;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Date;
import java.util.List;
import java.util.Set;

/** Prints for each folder whether Java finds a valid path: Pkix TIME FOLDER... with leaf.der, root.der, chain.pem and, for revocation, lists.pem. */
public class Pkix {
    public static void main(String[] args) throws Exception {
        for (int i = 1; i < args.length; i++) {
            String verdict = "valid";
            try {
                build(Path.of(args[i]), new Date(1000 * Long.parseLong(args[0])));
            } catch (GeneralSecurityException | IOException e) {
                Throwable t = e;
                while (t.getCause() != null) {
                    t = t.getCause();
                }
                verdict = String.valueOf(t.getMessage()).replace('\n', ' ');
            }
            System.out.println(verdict);
        }
    }

    private static void build(Path dir, Date at) throws GeneralSecurityException, IOException {
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        X509Certificate leaf = (X509Certificate) factory.generateCertificate(new ByteArrayInputStream(Files.readAllBytes(dir.resolve("leaf.der"))));
        X509Certificate root = (X509Certificate) factory.generateCertificate(new ByteArrayInputStream(Files.readAllBytes(dir.resolve("root.der"))));
        List<Object> store = new ArrayList<>(factory.generateCertificates(new ByteArrayInputStream(Files.readAllBytes(dir.resolve("chain.pem")))));
        store.add(leaf);
        X509CertSelector target = new X509CertSelector();
        target.setCertificate(leaf);
        target.setExtendedKeyUsage(Set.of("1.3.6.1.5.5.7.3.1"));
        PKIXBuilderParameters p = new PKIXBuilderParameters(Set.of(new TrustAnchor(root, null)), target);
        p.setRevocationEnabled(Files.exists(dir.resolve("lists.pem")));
        if (p.isRevocationEnabled()) {
            Collection<? extends CRL> lists = factory.generateCRLs(new ByteArrayInputStream(Files.readAllBytes(dir.resolve("lists.pem"))));
            store.addAll(lists);
        }
        p.setDate(at);
        p.addCertStore(CertStore.getInstance("Collection", new CollectionCertStoreParameters(store)));
        CertPathBuilder.getInstance("PKIX").build(p);
    }
}
