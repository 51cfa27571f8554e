import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509TrustManager;

/**
 * Loads stores by Cassandra's own TLS context factories and says what they see.
 * Standard input: keystore|truststore TAB factory TAB store type TAB path TAB base64 of the password, or "-" for none.
 * Standard output, a line each: ok TAB what is seen, or refused TAB the deepest cause.
 */
public final class Loader {
    private static final String[] KEY_TYPES = {"EC", "RSA", "DSA", "EdDSA"};

    public static void main(String[] args) throws Exception {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = in.readLine()) != null; ) {
            String[] f = line.split("\t", -1);
            String password = f[4].equals("-") ? null : new String(Base64.getDecoder().decode(f[4]), StandardCharsets.UTF_8);
            String answer;
            try {
                answer = "ok\t" + (f[0].equals("keystore") ? keys(factory(f, password)) : anchors(factory(f, password)));
            } catch (Throwable e) {
                while (e.getCause() != null) {
                    e = e.getCause();
                }
                answer = "refused\t" + String.valueOf(e).replaceAll("\\s+", " ");
            }
            System.out.println(answer);
            System.out.flush();
        }
    }

    private static Object factory(String[] f, String password) throws Exception {
        Map<String, Object> p = new HashMap<>();
        p.put("store_type", f[2]);
        p.put(f[0], f[3]);
        p.put(f[0] + "_password", password);
        return Class.forName("org.apache.cassandra.security." + f[1]).getConstructor(Map.class).newInstance(p);
    }

    private static Object build(Object factory, String method) throws Exception {
        for (Class<?> c = factory.getClass(); c != null; c = c.getSuperclass()) {
            for (Method m : c.getDeclaredMethods()) {
                if (m.getName().equals(method) && m.getParameterCount() == 0) {
                    m.setAccessible(true);
                    return m.invoke(factory);
                }
            }
        }
        throw new NoSuchMethodException(method);
    }

    /** For each kind of key the chain that the node would present: TYPE=fingerprint,fingerprint;... */
    private static String keys(Object factory) throws Exception {
        KeyManagerFactory kmf = (KeyManagerFactory) build(factory, "buildKeyManagerFactory");
        X509ExtendedKeyManager km = (X509ExtendedKeyManager) kmf.getKeyManagers()[0];
        List<String> out = new ArrayList<>();
        for (String type : KEY_TYPES) {
            String alias = km.chooseEngineServerAlias(type, null, null);
            if (alias != null && km.getPrivateKey(alias) != null) {
                out.add(type + "=" + fingerprints(km.getCertificateChain(alias), false));
            }
        }
        return String.join(";", out);
    }

    private static String anchors(Object factory) throws Exception {
        TrustManagerFactory tmf = (TrustManagerFactory) build(factory, "buildTrustManagerFactory");
        return fingerprints(((X509TrustManager) tmf.getTrustManagers()[0]).getAcceptedIssuers(), true);
    }

    private static String fingerprints(X509Certificate[] chain, boolean sorted) throws Exception {
        List<String> out = new ArrayList<>();
        for (Certificate c : chain) {
            out.add(HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(c.getEncoded())));
        }
        if (sorted) {
            Collections.sort(out);
        }
        return String.join(",", out);
    }
}
