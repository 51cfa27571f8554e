import io.github.csm.sdk.CertificateFile;
import io.github.csm.sdk.Csm;
import io.github.csm.sdk.Pages;
import io.github.csm.sdk.generated.api.AuthoritiesApi;
import io.github.csm.sdk.generated.api.AuthoritiesApi.APIGetAnchorsRequest;
import io.github.csm.sdk.generated.api.CertificatesApi;
import io.github.csm.sdk.generated.api.CertificatesApi.APIListCertificatesRequest;
import io.github.csm.sdk.generated.model.IssueBody;
import io.github.csm.sdk.generated.model.PageCertificate;
import io.github.csm.sdk.generated.model.RevokeBody;

/**
 * Example.java HOST FILE [SECONDS]
 *
 * <p>Keeps a certificate for HOST in FILE, lists the tenant's valid certificates, and asks what revoking each would do. With
 * SECONDS, it keeps running and checks the file that often.
 */
void main(String[] args) throws Exception {
  var env = System.getenv();
  var csm = Csm.servers(env.get("CSM_SERVER").split(","))
      .pin(env.get("CSM_CA_PIN"))
      .caFile(env.containsKey("CSM_CA_FILE") ? Path.of(env.get("CSM_CA_FILE")) : null)
      .apiKey(env.get("CSM_API_KEY"))
      .login(env.get("CSM_USERNAME"), env.get("CSM_PASSWORD"))
      .build();

  var request = new IssueBody().authority("root").subject(args[0]).dns(List.of(args[0]));
  var file = new CertificateFile(csm, Path.of(args[1]), "default", request);
  IO.println("renewed: " + file.ensure());
  IO.println("keys in the key store: " + file.keyStore().size());

  // The small page size only shows that the loop crosses pages.
  var certificates = new CertificatesApi(csm);
  var list = APIListCertificatesRequest.newBuilder().tenant("default").filter("state=active").pageSize(2L);
  Pages.forEach(token -> certificates.listCertificates(list.pageToken(token).build()),
      PageCertificate::getItems, PageCertificate::getNextPageToken, certificate -> {
        var plan = csm.plan("POST", "/v1/" + certificate.getName() + ":revoke", new RevokeBody());
        IO.println("certificate: " + certificate.getUid() + " " + certificate.getState() + " plan: " + plan.getVerb());
      });

  var root = "tenants/default/authorities/root"; // a name, or the ID "root"
  var roots = new AuthoritiesApi(csm).getAnchors(APIGetAnchorsRequest.newBuilder().tenant("default").authority(root).build());
  IO.println(Files.readString(roots.toPath()));
  Files.delete(roots.toPath());

  if (args.length > 2) {
    file.keepFresh(Duration.ofSeconds(Long.parseLong(args[2])), () -> IO.println("replaced: " + args[1]), System.err::println);
  }
}
