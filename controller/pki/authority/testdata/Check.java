import java.io.FileInputStream;
import java.io.InputStream;
import java.security.cert.*;
import java.util.*;

/** Checks leaves as a JVM does that looks at revocation: Check ROOT ISSUER LISTS LEAF... prints "HOW LEAF RESULT" for each way of asking. */
class Check {
    static final CertificateFactory X509 = factory();

    static CertificateFactory factory() {
        try {
            return CertificateFactory.getInstance("X.509");
        } catch (CertificateException e) {
            throw new IllegalStateException(e);
        }
    }

    static X509Certificate read(String path) throws Exception {
        try (InputStream in = new FileInputStream(path)) {
            return (X509Certificate) X509.generateCertificate(in);
        }
    }

    static String check(X509Certificate root, X509Certificate issuer, X509Certificate leaf, CertStore lists, PKIXRevocationChecker.Option... how) throws Exception {
        PKIXParameters params = new PKIXParameters(Set.of(new TrustAnchor(root, null)));
        CertPathValidator validator = CertPathValidator.getInstance("PKIX");
        PKIXRevocationChecker checker = (PKIXRevocationChecker) validator.getRevocationChecker();
        checker.setOptions(new HashSet<>(List.of(how)));
        params.addCertPathChecker(checker);
        if (lists != null) params.addCertStore(lists);
        try {
            validator.validate(X509.generateCertPath(List.of(leaf, issuer)), params);
            return "OK";
        } catch (CertPathValidatorException e) {
            return e.getReason() + " " + e.getMessage();
        }
    }

    public static void main(String[] args) throws Exception {
        X509Certificate root = read(args[0]), issuer = read(args[1]);
        Collection<? extends CRL> lists;
        try (InputStream in = new FileInputStream(args[2])) {
            lists = X509.generateCRLs(in);
        }
        CertStore store = CertStore.getInstance("Collection", new CollectionCertStoreParameters(lists));
        for (int i = 3; i < args.length; i++) {
            X509Certificate leaf = read(args[i]);
            System.out.println("ocsp " + i + " " + check(root, issuer, leaf, null, PKIXRevocationChecker.Option.NO_FALLBACK));
            System.setProperty("com.sun.security.enableCRLDP", "true");
            System.out.println("crl " + i + " " + check(root, issuer, leaf, null, PKIXRevocationChecker.Option.PREFER_CRLS, PKIXRevocationChecker.Option.NO_FALLBACK));
            System.out.println("files " + i + " " + check(root, issuer, leaf, store, PKIXRevocationChecker.Option.PREFER_CRLS, PKIXRevocationChecker.Option.NO_FALLBACK));
        }
    }
}
