using System.Net;
using Throttle.Core.Certificates;

namespace Throttle.Silo;

/// <summary>Ends the start of a silo that the members of its cluster refuse, before it joins. Orleans would repeat its attempts for minutes.</summary>
/// <param name="table">The list of members.</param>
/// <param name="own">The address of this silo.</param>
/// <param name="certificate">The certificate of this silo; null for connections without encryption.</param>
internal sealed class MemberCheck(IMembershipTable table, IPEndPoint own, CertificateFiles? certificate)
{
    public async Task CheckAsync(CancellationToken cancellationToken)
    {
        // One answer is enough. A member that has crashed can be in the list for some time.
        var members = await table.ReadAllAsync(cancellationToken).ConfigureAwait(false);
        var contacts = members.Members
            .Where(member => member.Item1.Status == SiloStatus.Active && !member.Item1.SiloAddress.Endpoint.Equals(own))
            .Select(member => Members.TryAsync(member.Item1.SiloAddress.Endpoint, certificate, cancellationToken))
            .ToList();
        await foreach (var contact in Task.WhenEach(contacts).ConfigureAwait(false))
        {
            if (await contact.ConfigureAwait(false))
            {
                return;
            }
        }
    }
}
