"""pyca/cryptography as a peer: `check DIR` verifies what list.txt names, `make DIR` writes certificates, keys, requests and lists."""
import datetime
import pathlib
import sys

from cryptography import x509
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import mldsa, mlkem

mode, folder = sys.argv[1], pathlib.Path(sys.argv[2])
DER = serialization.Encoding.DER


def make():
    now = datetime.datetime.now(datetime.timezone.utc)
    kinds = {"ML-DSA-44": mldsa.MLDSA44PrivateKey, "ML-DSA-65": mldsa.MLDSA65PrivateKey, "ML-DSA-87": mldsa.MLDSA87PrivateKey}
    for name, kind in kinds.items():
        key = kind.generate()
        subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
        certificate = (x509.CertificateBuilder().subject_name(subject).issuer_name(subject).public_key(key.public_key()).serial_number(7)
                       .not_valid_before(now).not_valid_after(now + datetime.timedelta(days=30))
                       .add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=True).sign(key, None))
        request = x509.CertificateSigningRequestBuilder().subject_name(subject).add_extension(
            x509.SubjectAlternativeName([x509.DNSName("app.example")]), critical=False).sign(key, None)
        revoked = x509.CertificateRevocationListBuilder().issuer_name(subject).last_update(now).next_update(now + datetime.timedelta(days=1)).sign(key, None)
        plain = key.private_bytes(DER, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
        for end, data in (("crt", certificate.public_bytes(DER)), ("csr", request.public_bytes(DER)), ("crl", revoked.public_bytes(DER)), ("key", plain)):
            (folder / f"{name}.{end}").write_bytes(data)


def check():
    checked = 0
    for line in (folder / "list.txt").read_text().splitlines():
        kind, name, *issuer = line.split(" ")
        if "SLH" in line or "composite" in line:  # it knows neither
            continue
        data = (folder / name).read_bytes()
        above = x509.load_der_x509_certificate((folder / issuer[0]).read_bytes()) if issuer else None
        if kind == "certificate":
            x509.load_der_x509_certificate(data).verify_directly_issued_by(above)
        elif kind == "revocation":
            assert x509.load_der_x509_crl(data).is_signature_valid(above.public_key()), line
        elif kind == "request":
            assert x509.load_der_x509_csr(data).is_signature_valid, line
        elif kind == "key":  # it reads no whole keys
            assert serialization.load_der_private_key(data, None).public_key() == above.public_key(), line
        else:
            continue
        checked += 1
    assert checked
    print(checked)


{"make": make, "check": check}[mode]()
