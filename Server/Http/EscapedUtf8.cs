using System.Text;

namespace Throttle.Server.Http;

/// <summary>
/// Reads the bytes that a proxy passes on from its client. UTF-8 keeps its meaning, and any other byte becomes its percent escape,
/// so that different bytes stay different keys.
/// </summary>
internal sealed class EscapedUtf8 : DecoderFallback
{
    public static Encoding Encoding { get; } = Encoding.GetEncoding("utf-8", EncoderFallback.ReplacementFallback, new EscapedUtf8());

    /// <summary>An invalid sequence has at most three bytes.</summary>
    public override int MaxCharCount => 3 * "%FF".Length;

    public override DecoderFallbackBuffer CreateFallbackBuffer() => new Escapes();

    private sealed class Escapes : DecoderFallbackBuffer
    {
        private string _text = "";
        private int _next;

        public override int Remaining => _text.Length - _next;

        public override bool Fallback(byte[] bytesUnknown, int index)
        {
            _text = "";
            _next = 0;
            foreach (var unknown in bytesUnknown)
            {
                _text += Uri.HexEscape((char)unknown);
            }

            return true;
        }

        public override char GetNextChar() => Remaining > 0 ? _text[_next++] : '\0';

        public override bool MovePrevious()
        {
            if (_next == 0)
            {
                return false;
            }

            _next--;
            return true;
        }
    }
}
