import java.io.FileInputStream;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;

/** Says of each certificate in a PEM file how many alternative names Java reads: 0 where it gave up. */
public final class Names {
    public static void main(String[] args) throws Exception {
        try (FileInputStream in = new FileInputStream(args[0])) {
            for (Certificate c : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                var names = ((X509Certificate) c).getSubjectAlternativeNames();
                System.out.println(names == null ? 0 : names.size());
            }
        }
    }
}
