//go:build linux && components

package stores_test

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"

	"software.sslmate.com/src/go-pkcs12"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

func p12(name string, data []byte) sample {
	return sample{name: name, format: keystore.PKCS12, data: data, password: []byte(password)}
}

func (s sample) with(secret []byte) sample { s.password = secret; return s }

func (s sample) as(f keystore.Format) sample { s.format = f; return s }

// opensslKeystores are PKCS#12 files of each algorithm and shape that openssl offers.
func (m *maker) opensslKeystores() (out []sample) {
	for _, args := range []string{"", "-certpbe AES-128-CBC -keypbe AES-128-CBC", "-certpbe AES-192-CBC -keypbe AES-192-CBC",
		"-certpbe DES-EDE3-CBC -keypbe DES-EDE3-CBC",
		"-certpbe PBE-SHA1-3DES -keypbe PBE-SHA1-3DES -macalg sha1", "-legacy",
		"-legacy -certpbe PBE-SHA1-RC2-128 -keypbe PBE-SHA1-RC2-128", "-legacy -certpbe PBE-SHA1-RC4-128 -keypbe PBE-SHA1-RC4-128",
		"-legacy -certpbe PBE-SHA1-RC4-40 -keypbe PBE-SHA1-RC4-40", "-legacy -certpbe PBE-MD5-DES -keypbe PBE-MD5-DES",
		"-legacy -certpbe PBE-SHA1-DES -keypbe PBE-SHA1-DES",
		"-macalg sha224", "-macalg sha384", "-macalg sha512", "-macalg sha512-256", "-macalg md5", "-macalg sha3-256",
		"-nomac", "-certpbe NONE", "-keypbe NONE", "-certpbe NONE -keypbe NONE -nomac",
		"-name Node1", "-name Node1 -caname Issuer", "-nomaciter -noiter", "-maciter"} {
		out = append(out, p12("openssl "+args, m.openssl(password, strings.Fields(args)...)))
	}
	plain := m.openssl(password, "-nomac", "-certpbe", "NONE")
	for _, attributes := range []bool{true, false} {
		for _, keysFirst := range []bool{true, false} {
			out = append(out, p12(fmt.Sprintf("with attributes: %v, keys first: %v", attributes, keysFirst),
				rewriteBags(plain, attributes, keysFirst)))
		}
	}
	return append(out,
		p12("openssl, store_type JKS", m.openssl(password)).as(keystore.JKS),
		p12("openssl, empty password", m.openssl("")).with([]byte{}),
		p12("openssl, no password named", m.openssl(password)).with(nil),
		p12("openssl, another password", m.openssl(password)).with([]byte("changeme")),
		p12("openssl, umlauts", m.openssl("pässword€")).with([]byte("pässword€")),
		p12("openssl, trailing bytes", append(m.openssl(password), "\n\n"...)),
		p12("indefinite lengths", indefinite(m.openssl(password))),
		p12("indefinite lengths, RC2", indefinite(m.openssl(password, "-legacy"))),
		p12("indefinite lengths, no MAC", indefinite(plain)),
		p12("a length of one byte too many", longer(m.openssl(password))))
}

// keytoolKeystores come from the JDK, with several keys among them.
func (m *maker) keytoolKeystores() (out []sample) {
	for _, kind := range []string{"PKCS12", "JKS"} {
		f := keystore.Format(kind)
		add := func(name, secret string, commands ...[]string) {
			out = append(out, sample{name: "keytool " + kind + ", " + name, format: f,
				data: m.keytool(kind, secret, commands...), password: []byte(secret)})
		}
		add("one key", password, generating("Node1", "EC"))
		add("RSA and EC", password, generating("node", "RSA"), generating("node-ec", "EC"))
		add("keys of three years", password, generating("2024", "EC"), generating("2025", "EC"), generating("cassandra-2026.example", "EC"))
		add("a key and an anchor", password, importing("ca", m.pem(m.root)), generating("n1", "EC"))
		out = append(out, slices.Clone(out[len(out)-1:])[0].as(map[keystore.Format]keystore.Format{keystore.PKCS12: keystore.JKS,
			keystore.JKS: keystore.PKCS12}[f]))
	}
	add := func(name, kind, secret string, commands ...[]string) {
		out = append(out, sample{name: "keytool " + name, format: keystore.Format(kind),
			data: m.keytool(kind, secret, commands...), password: []byte(secret)})
	}
	add("JKS, another key password", "JKS", password, append(generating("n1", "EC"), "-keypass", "another-one"))
	add("PKCS12, a secret key too", "PKCS12", password,
		[]string{"-genseckey", "-alias", "aes", "-keyalg", "AES", "-keysize", "128"}, generating("n1", "EC"))
	add("PKCS12, Ed25519", "PKCS12", password, generating("n1", "Ed25519"))
	out = append(out, sample{name: "JCEKS", format: keystore.JKS, data: m.keytool("JCEKS", password, generating("n1", "EC")),
		password: []byte(password)})
	return out
}

// ownKeystores are written by CSM.
func (m *maker) ownKeystores() (out []sample) {
	for _, f := range []keystore.Format{keystore.PKCS12, keystore.JKS, keystore.PEM} {
		secret := []byte(password)
		if f == keystore.PEM {
			secret = nil
		}
		for _, k := range []struct {
			key  crypto.Signer
			leaf *x509.Certificate
		}{{m.key, m.leaf}, {m.rsaKey, m.rsaLeaf}} {
			data, err := keystore.EncodeKeyStore(f, k.key, []*x509.Certificate{k.leaf, m.issuer}, secret)
			m.must(err)
			out = append(out, sample{name: fmt.Sprintf("CSM %s, %s", f, kindOf(k.leaf)), format: f, data: data, password: secret})
		}
	}
	return out
}

func (m *maker) p12Truststores() []sample {
	anchors := []*x509.Certificate{m.root, m.other}
	file := m.path()
	m.run("openssl", "pkcs12", "-export", "-nokeys", "-in", m.pem(anchors...), "-out", file, "-passout", "pass:"+password)
	both := m.keytool("PKCS12", password, importing("root", m.pem(m.root)), importing("Other", m.pem(m.other)))
	bare, err := pkcs12.Passwordless.EncodeTrustStore(anchors, "")
	m.must(err)
	twins, err := pkcs12.Modern2023.EncodeTrustStoreEntries([]pkcs12.TrustStoreEntry{{Cert: m.root, FriendlyName: "CA"},
		{Cert: m.other, FriendlyName: "ca"}}, password)
	m.must(err)
	own, err := keystore.EncodeTrustStore(keystore.PKCS12, anchors, []byte(password))
	m.must(err)
	return []sample{
		p12("made by CSM", own), p12("made by openssl", m.read(file)), p12("made by keytool", both),
		p12("made by keytool, store_type JKS", both).as(keystore.JKS),
		p12("made by keytool, no password named", both).with(nil), p12("made by keytool, empty password", both).with([]byte{}),
		p12("without encryption", bare), p12("without encryption, no password named", bare).with(nil),
		p12("one name twice", twins), p12("indefinite lengths", indefinite(both)), p12("indefinite lengths, bare", indefinite(bare)),
		p12("key entry and anchor", m.keytool("PKCS12", password, generating("client", "EC"), importing("root", m.pem(m.root)))),
		p12("negative serial", m.keytool("PKCS12", password, importing("odd", m.selfSigned("-set_serial", "-5")))),
		p12("an unusual curve",
			m.keytool("PKCS12", password, importing("odd", m.selfSigned("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:secp256k1")))),
	}
}

func (m *maker) jksTruststores() []sample {
	jks := func(name string, data []byte) sample { return p12("JKS "+name, data).as(keystore.JKS) }
	both := m.keytool("JKS", password, importing("root", m.pem(m.root)), importing("other", m.pem(m.other)))
	own, err := keystore.EncodeTrustStore(keystore.JKS, []*x509.Certificate{m.root, m.other}, []byte(password))
	m.must(err)
	return []sample{
		jks("a bare certificate", m.root.Raw), jks("by keytool", both), jks("by CSM", own),
		jks("no password named", both).with(nil), jks("wrong password", both).with([]byte("changeme")),
		jks("store_type PKCS12", both).as(keystore.PKCS12), jks("trailing bytes", append(bytes.Clone(both), 0, 0)),
		jks("umlauts", m.keytool("JKS", "pässword€", importing("root", m.pem(m.root)))).with([]byte("pässword€")),
		jks("without its digest", both[:len(both)-20]).with(nil),
		jks("key entries", m.keytool("JKS", password, generating("client", "EC"), generating("app", "RSA"),
			importing("root", m.pem(m.root)))),
		jks("negative serial", m.keytool("JKS", password, importing("odd", m.selfSigned("-set_serial", "-5")))),
	}
}

func (m *maker) pemKeystores() (out []sample) {
	add := func(name string, secret []byte, parts ...string) {
		out = append(out, sample{name: "PEM " + name, format: keystore.PEM, data: []byte(strings.Join(parts, "")), password: secret})
	}
	text := func(path string) string { return string(m.read(path)) }
	key, leaf, issuer, root := text(m.keyPEM(m.key)), string(certificate.EncodePEM(m.leaf)), string(certificate.EncodePEM(m.issuer)), string(certificate.EncodePEM(m.root))
	add("key first", nil, key, leaf, issuer)
	add("certificates first", nil, leaf, issuer, key)
	add("with the root", nil, key, leaf, issuer, root)
	add("issuer first", nil, key, issuer, leaf)
	add("leaf twice", nil, key, leaf, leaf)
	add("unrelated certificate", nil, key, leaf, string(certificate.EncodePEM(m.other)))
	add("no line end after the key", nil, strings.TrimSpace(key), leaf, issuer)
	add("no line end anywhere", nil, strings.TrimSpace(key), strings.TrimSpace(leaf), strings.TrimSpace(issuer))
	add("byte-order mark", nil, "\ufeff", key, leaf)
	add("CRLF", nil, strings.ReplaceAll(key+leaf, "\n", "\r\n"))
	add("CR", nil, strings.ReplaceAll(key+leaf, "\n", "\r"))
	add("blanks behind the lines", nil, strings.ReplaceAll(key+leaf, "\n", " \n"))
	add("blanks before the lines", nil, "  "+strings.ReplaceAll(key+leaf, "\n", "\n  "))
	add("text between", nil, "Bag Attributes\n    friendlyName: n1\n", key, "subject=CN = n1\n", leaf)
	add("two keys", nil, key, text(m.keyPEM(m.rsaKey)), leaf)
	add("no certificate", nil, key)
	add("no key", nil, leaf)
	add("in one line each", nil, oneLine(key), oneLine(leaf))
	add("password without need", []byte(password), key, leaf)
	for _, a := range []string{"-v1 PBE-SHA1-3DES", "-v2 aes-256-cbc"} {
		file := m.path()
		m.run("openssl", append([]string{"pkcs8", "-topk8", "-in", m.keyPEM(m.key), "-out", file, "-passout", "pass:" + password},
			strings.Fields(a)...)...)
		add("encrypted key, "+a, []byte(password), text(file), leaf)
		add("encrypted key, no password, "+a, nil, text(file), leaf)
		add("encrypted key, wrong password, "+a, []byte("changeme"), text(file), leaf)
	}
	file := m.path()
	m.run("openssl", "rsa", "-traditional", "-in", m.keyPEM(m.rsaKey), "-out", file)
	add("PKCS#1 key", nil, text(file), string(certificate.EncodePEM(m.rsaLeaf)))
	m.run("openssl", "ec", "-in", m.keyPEM(m.key), "-out", file)
	add("SEC 1 key", nil, text(file), leaf)
	return out
}

func oneLine(block string) string {
	lines := strings.Split(strings.TrimSpace(block), "\n")
	return lines[0] + "\n" + strings.Join(lines[1:len(lines)-1], "") + "\n" + lines[len(lines)-1] + "\n"
}

func (m *maker) pemTruststores() (out []sample) {
	root, other := string(certificate.EncodePEM(m.root)), string(certificate.EncodePEM(m.other))
	for name, data := range map[string]string{
		"two": root + other, "one twice": root + root, "byte-order mark": "\ufeff" + root + other,
		"no line ends":        strings.TrimSpace(root) + strings.TrimSpace(other),
		"blanks in the first": strings.ReplaceAll(root, "\n", " \n") + other,
		"trusted certificate": strings.ReplaceAll(root, "CERTIFICATE", "TRUSTED CERTIFICATE"),
		"small letters":       strings.ReplaceAll(root, "BEGIN CERTIFICATE", "begin certificate") + other,
		"cut off":             root + other[:len(other)/2], "text": "hello", "empty": "",
		"negative serial": string(m.read(m.selfSigned("-set_serial", "-5"))) + root, "UTF-16": utf16LE(root),
		"no END": strings.Split(root, "-----END")[0] + other,
		"DER":    string(m.root.Raw), "comments": "# CA of 2024\n" + root + "# CA of 2025\n" + other,
		"a CSR": strings.ReplaceAll(root, "CERTIFICATE", "CERTIFICATE REQUEST"),
	} {
		out = append(out, sample{name: "PEM truststore, " + name, format: keystore.PEM, data: []byte(data)})
	}
	return out
}

func utf16LE(s string) string {
	out := "\xff\xfe"
	for _, b := range []byte(s) {
		out += string([]byte{b, 0})
	}
	return out
}
